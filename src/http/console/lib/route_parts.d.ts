// Names for the parts of a route in routes.d.ts. A route that is only known to be a string has untyped parts.
declare namespace Api {
  type List<Item> = Item[];
  type Part<R extends string, Name extends string> = string extends R ? { [key: string]: any }
    : R extends keyof Routes ? Routes[R] extends { [_ in Name]: infer Found } ? Found : never : never;

  type Arguments<R extends string> = Part<R, "arguments">;
  type Result<R extends string> = Part<R, "result">;
  /** The data of each event, by its name. */
  type Events<R extends string> = Part<R, "events">;
  /** A row of a list. */
  type Item<R extends string> = Result<R> extends { items: (infer Row)[] } ? Row : { [key: string]: any };
}
