// Values that several components share.
import { useLayoutEffect, useState } from "preact/hooks";

/** @template T */
export class Store {
  /** @type {Set<() => void>} */
  #listeners = new Set();

  /** @param {T} value */
  constructor(value) {
    this.value = value;
  }

  /** @param {T} value */
  set(value) {
    this.value = value;
    for (const listener of [...this.#listeners]) listener();
  }

  /** @param {() => void} listener Runs after each change, until the returned function is called. */
  watch(listener) {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

/**
 * The value of a store. The component renders again when it changes.
 * @template T
 * @param {Store<T>} store
 */
export function useStore(store) {
  const [, setSeen] = useState(store.value);
  useLayoutEffect(() => {
    const update = () => setSeen(() => store.value);
    update();
    return store.watch(update);
  }, [store]);
  return store.value;
}

/**
 * A store that survives a reload, unless the browser forbids storage.
 * @param {string} name
 * @param {string} fallback
 */
export function remembered(name, fallback) {
  const store = new Store(fallback);
  const key = `mq.${name}`;
  try {
    store.value = localStorage.getItem(key) ?? fallback;
    store.watch(() => localStorage.setItem(key, store.value));
  } catch {
    // The value lasts as long as the page.
  }
  return store;
}
