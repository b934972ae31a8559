/* A retention policy that keeps only the newest records of each partition. `mq help plugin` is the guide.
 *
 *   mq topic create events -c retention.policy=my-plugin        keeps as many as the setting `records` says
 *   mq topic create events -c retention.policy=my-plugin:500    keeps 500
 */
#include <errno.h>
#include <mq/plugin.h>
#include <stdlib.h>

typedef struct {
  int64_t records;
} plugin_state;

/* Returns -1 if the text is not a number of at least 0. */
static int64_t parse_count(const char* text) {
  char* end = NULL;
  errno = 0;
  const long long count = strtoll(text, &end, 10);
  return errno != 0 || end == text || *end != '\0' || count < 0 ? -1 : count;
}

static mq_status open_plugin(const mq_host* host, mq_call* call, void** state) {
  const char* setting = host->setting(host, "records");
  const int64_t records = setting != NULL ? parse_count(setting) : 1000;
  if (records < 0) return call->fail(call, MQ_REFUSED, "the setting records must be a number of at least 0");
  plugin_state* self = malloc(sizeof *self);
  if (self == NULL) return call->fail(call, MQ_TRY_AGAIN, "out of memory");
  self->records = records;
  *state = self;
  return MQ_OK;
}

/* Several threads may call this at once, so it only reads the state. */
static mq_status decide(void* state, mq_call* call, const mq_partition* partition, mq_retention* retention) {
  const plugin_state* self = state;
  const int64_t records = *partition->argument != '\0' ? parse_count(partition->argument) : self->records;
  if (records < 0) return call->fail(call, MQ_REFUSED, "the argument must be a number of records");
  if (partition->end_offset > records) retention->delete_before = partition->end_offset - records;
  return MQ_OK;
}

static const mq_setting settings[] = {
    {"records", "how many records each partition keeps (default 1000)"},
    {NULL, NULL},
};

static const mq_retention_policy policy = {
    .size = sizeof policy,
    .name = "my-plugin",
    .decide = decide,
};

static const mq_plugin plugin = {
    .size = sizeof plugin,
    .name = "my-plugin",
    .version = "0.1.0",
    .description = "Keeps the newest records of each partition",
    .settings = settings,
    .open = open_plugin,
    .close = free,
    .retention_policy = &policy,
};
MQ_PLUGIN(plugin);
