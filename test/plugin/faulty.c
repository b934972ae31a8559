/* A plugin that misbehaves on request. The environment variable FAULT selects a fault while it loads. The argument of
 * its retention policy selects a fault of the calls. */
#include <mq/plugin.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool has_fault(const char* name) {
  const char* fault = getenv("FAULT");
  return fault != NULL && strcmp(fault, name) == 0;
}

static void hang(void) {
  for (;;) pause();
}

static mq_status open_plugin(const mq_host* host, mq_call* call, void** state) {
  if (has_fault("open-fails")) return call->fail(call, MQ_REFUSED, "the licence\nhas expired");
  if (has_fault("open-hangs")) hang();
  if (has_fault("open-crashes")) (void)raise(SIGSEGV);
  if (has_fault("open-exits")) _exit(0);
  const char* greeting = host->setting(host, "greeting");
  if (greeting != NULL) host->log(host, MQ_LOG_INFO, greeting);
  *state = (void*)host;
  return MQ_OK;
}

static void close_plugin(void* state) {
  (void)state;
  if (has_fault("close-hangs")) hang();
  (void)!write(STDERR_FILENO, "faulty is closed\n", 17);
}

/* Every fault spares an empty partition, so that its topic can be created, and then asks to delete everything. */
static mq_status decide(void* state, mq_call* call, const mq_partition* partition, mq_retention* retention) {
  (void)state;
  const char* fault = partition->argument;
  if (strcmp(fault, "invalid") == 0) return call->fail(call, MQ_REFUSED, "there is no such fault");
  if (partition->end_offset == 0) return MQ_OK;
  retention->delete_before = INT64_MAX;
  if (strcmp(fault, "only-last-works") == 0 && partition->partition == 0) return MQ_TRY_AGAIN;
  if (strcmp(fault, "only-last-works") == 0 && partition->partition < 7) hang();
  if (strcmp(fault, "keeps-segment-of-35") == 0) {
    for (size_t i = partition->segment_count; i-- > 0 && partition->segments[i].end_offset > 35;)
      retention->keep_from = partition->segments[i].base_offset;
  }
  if (strcmp(fault, "fails") == 0) return call->fail(call, MQ_REFUSED, "the database is gone");
  if (strcmp(fault, "hangs") == 0) hang();
  if (strcmp(fault, "crashes") == 0) (void)raise(SIGSEGV);
  if (strcmp(fault, "bad-status") == 0) return 77;
  if (strcmp(fault, "bad-offset") == 0) retention->keep_from = -5;
  if (strcmp(fault, "keeps-40") == 0) retention->keep_from = 40;
  if (strcmp(fault, "no-opinion") == 0) retention->delete_before = -1;
  return MQ_OK;
}

static mq_status check_password(void* state, mq_call* call, const mq_login* login, mq_identity* identity) {
  (void)state, (void)call, (void)identity;
  if (has_fault("accepts-empty-password") && *login->secret == '\0') return MQ_OK;
  return MQ_REFUSED;
}

static const mq_setting settings[] = {{"greeting", "a line for the log"}, {NULL, NULL}};
static mq_retention_policy policy = {.size = sizeof policy, .name = "faulty", .decide = decide};
static const mq_authenticator authenticator = {.size = sizeof authenticator, .check_password = check_password};

/* A later release of the header has a longer struct. */
static struct {
  mq_plugin plugin;
  char later_fields[64];
} longer = {.plugin = {.size = sizeof(mq_plugin),
                       .name = "faulty",
                       .version = "1",
                       .settings = settings,
                       .open = open_plugin,
                       .close = close_plugin,
                       .retention_policy = &policy,
                       .authenticator = &authenticator}};
MQ_PLUGIN(longer.plugin);

__attribute__((constructor)) static void construct(void) {
  if (has_fault("constructor-aborts")) abort();
  if (has_fault("constructor-hangs")) hang();
  if (has_fault("short-struct")) longer.plugin.size = offsetof(mq_plugin, authenticator);
  if (has_fault("long-struct")) longer.plugin.size = sizeof longer;
  if (has_fault("short-policy")) policy.size = 0;
  if (has_fault("no-function")) policy.decide = NULL;
  if (has_fault("no-name")) longer.plugin.name = NULL;
  if (has_fault("bad-name")) longer.plugin.name = "Two Words";
}
