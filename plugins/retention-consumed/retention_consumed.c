/* The retention policy "consumed": deletes the records that every named consumer group has committed. */
#include <mq/plugin.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
  const char* groups; /* for topics that name none */
  bool keeps_unconsumed;
} consumed_state;

static mq_status open_plugin(const mq_host* host, mq_call* call, void** state) {
  const char* groups = host->setting(host, "groups");
  const char* keep = host->setting(host, "keep.unconsumed");
  if (keep != NULL && strcmp(keep, "true") != 0 && strcmp(keep, "false") != 0)
    return call->fail(call, MQ_REFUSED, "keep.unconsumed must be true or false");
  consumed_state* self = malloc(sizeof *self);
  if (self == NULL) return call->fail(call, MQ_TRY_AGAIN, "out of memory");
  *self = (consumed_state){groups != NULL ? groups : "", keep != NULL && strcmp(keep, "true") == 0};
  *state = self;
  return MQ_OK;
}

static mq_status name_groups(void* state, mq_call* call, const char* topic, const char* argument, mq_name_fn add,
                             void* context) {
  (void)topic;
  const consumed_state* self = state;
  char* names = strdup(*argument != '\0' ? argument : self->groups);
  if (names == NULL) return call->fail(call, MQ_TRY_AGAIN, "out of memory");
  bool has_group = false;
  char* rest = NULL;
  for (char* name = strtok_r(names, ",", &rest); name != NULL; name = strtok_r(NULL, ",", &rest)) {
    name += strspn(name, " ");
    for (char* end = name + strlen(name); end > name && end[-1] == ' '; --end) end[-1] = '\0';
    if (*name == '\0') continue;
    add(context, name);
    has_group = true;
  }
  free(names);
  if (has_group) return MQ_OK;
  return call->fail(call, MQ_REFUSED,
                    "no group is named; set retention.policy=consumed:GROUP,GROUP on the topic, or groups in "
                    "[plugins.retention-consumed]");
}

static mq_status decide(void* state, mq_call* call, const mq_partition* partition, mq_retention* retention) {
  (void)call;
  const consumed_state* self = state;
  int64_t consumed = partition->group_count > 0 ? partition->end_offset : 0;
  for (size_t i = 0; i < partition->group_count; ++i) {
    const int64_t offset = partition->groups[i].offset;
    if (offset < consumed) consumed = offset < 0 ? 0 : offset; /* a group without an offset has consumed nothing */
  }
  retention->delete_before = consumed;
  if (self->keeps_unconsumed) retention->keep_from = consumed;
  return MQ_OK;
}

static const mq_setting settings[] = {
    {"groups", "the groups for topics with retention.policy=consumed; consumed:GROUP,GROUP names a topic's own"},
    {"keep.unconsumed", "true: retention.ms and retention.bytes do not delete unconsumed records (default false)"},
    {NULL, NULL},
};

static const mq_retention_policy policy = {
    .size = sizeof policy,
    .name = "consumed",
    .groups = name_groups,
    .decide = decide,
};

static const mq_plugin plugin = {
    .size = sizeof plugin,
    .name = "retention-consumed",
    .version = VERSION,
    .description = "Deletes the records that every named consumer group has consumed",
    .settings = settings,
    .open = open_plugin,
    .close = free,
    .retention_policy = &policy,
};
MQ_PLUGIN(plugin);
