/* The interface between mq and its plugins, in C11. mq-plugin(7) is the guide. SPDX-License-Identifier: Apache-2.0
 *
 * A plugin is a shared object that fills in one mq_plugin and names it with MQ_PLUGIN().
 *
 * Compatibility: within one MQ_PLUGIN_ABI, a struct with a `size` field only gains fields at its end. The side that
 * fills a struct sets `size` to its sizeof. mq treats the fields beyond a plugin's `size` as null. A plugin checks
 * with MQ_HAS() before it reads a field that a later release added.
 *
 * Threads: mq calls a plugin from several threads at once, and never from an event loop, so a call may block. An
 * `open` returns before other calls on its object begin. A `close` begins after they have all returned.
 *
 * Memory: strings end with a zero byte. Pointers that mq passes are valid until the call returns, except mq_host, which
 * is valid until the plugin's `close` returns. Neither side frees the other's memory. No exception or panic may leave a
 * call. A plugin runs inside the broker, so a crash of the plugin is a crash of the broker.
 */
#ifndef MQ_PLUGIN_H
#define MQ_PLUGIN_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MQ_PLUGIN_ABI 1

/* Whether the struct at `pointer` is long enough to have `field`. */
#define MQ_HAS(type, pointer, field) ((pointer)->size >= offsetof(type, field) + sizeof((pointer)->field))

/* ---- Calls ---- */

typedef int32_t mq_status;
enum {
  MQ_OK = 0,
  MQ_NOT_FOUND = 1, /* the key or the user does not exist */
  MQ_TRY_AGAIN = 2, /* a temporary failure, a timeout or a cancelled call; mq retries */
  MQ_REFUSED = 3    /* a failure that lasts until a person changes something */
};

/* One call into the plugin. Any thread may use it until the call returns. */
typedef struct mq_call mq_call;
struct mq_call {
  uint32_t size;
  /* The time until the deadline. At 0 the deadline has passed or mq has cancelled the call: return MQ_TRY_AGAIN. A call
   * that waits should ask several times a second. mq reports a call that ignores its deadline as hung. */
  int64_t (*remaining_ms)(const mq_call* call);
  /* Copies one line that explains a failure to the operator, and returns `status`. The line must hold no secret. */
  mq_status (*fail)(mq_call* call, mq_status status, const char* message);
};

/* ---- The host ---- */

typedef int32_t mq_log_level;
enum { MQ_LOG_DEBUG = 0, MQ_LOG_INFO = 1, MQ_LOG_WARNING = 2, MQ_LOG_ERROR = 3 };

/* What mq offers to one plugin. Any thread may use it. */
typedef struct mq_host mq_host;
struct mq_host {
  uint32_t size;
  const char* version; /* of mq, such as "0.1.0" */
  /* The value of `name` in [plugins.NAME] of mq.toml, or null. Lists are joined with commas. Valid as long as `host`.
   */
  const char* (*setting)(const mq_host* host, const char* name);
  /* Writes one line to the broker's log, with the plugin's name. */
  void (*log)(const mq_host* host, mq_log_level level, const char* message);
};

/* ---- Extension point: segment store ---- */

/* Copies `length` bytes of the object, from `offset` on, into `buffer`. A put may read any range, also repeatedly. If
 * the result is not MQ_OK, the put must store nothing and return that result. */
typedef mq_status (*mq_read_fn)(void* context, uint64_t offset, void* buffer, size_t length);

/* Reports one object to a listing. `modified_ms` counts from 1970, and is -1 if unknown. If the result is not MQ_OK,
 * the listing must end and return that result. */
typedef mq_status (*mq_found_fn)(void* context, const char* key, uint64_t size, int64_t modified_ms);

/* Keeps objects by key. A key is a path relative to the store's URL. Its parts consist of letters, digits, '.', '_' and
 * '-', are separated by '/', and do not begin with '.'. mq never writes two different contents to one key, and never
 * uses a key as a folder of other keys. mq retries failed calls, so the plugin need not. */
typedef struct mq_segment_store {
  uint32_t size;
  const char* const* schemes; /* the URL schemes that it serves, such as "s3"; a null pointer ends the list */
  /* Checks the URL and sets `*store`. It must not need the network, because mq starts while a store is unreachable. */
  mq_status (*open)(void* state, mq_call* call, const char* url, void** store);
  void (*close)(void* store); /* may be null */
  /* MQ_OK means that the whole object is durable. No get or listing may see a part of it. A repeated put succeeds. */
  mq_status (*put)(void* store, mq_call* call, const char* key, uint64_t size, mq_read_fn read, void* context);
  /* Copies `length` bytes from `offset` on, or fewer if the object ends earlier (none if it ends before `offset`). Sets
   * `*copied` to their number and `*object_size` to the size of the whole object. `length` is at least 1. */
  mq_status (*get)(void* store, mq_call* call, const char* key, uint64_t offset, void* buffer, size_t length,
                   size_t* copied, uint64_t* object_size);
  /* For a key that does not exist, both MQ_OK and MQ_NOT_FOUND are correct. */
  mq_status (*remove)(void* store, mq_call* call, const char* key);
  /* Reports every key that begins with `prefix`, once, in any order. The prefix may be empty or end inside a part. */
  mq_status (*list)(void* store, mq_call* call, const char* prefix, mq_found_fn found, void* context);
} mq_segment_store;

/* ---- Extension point: retention policy ---- */

/* An element of an array, so it never grows. */
typedef struct mq_segment {
  int64_t base_offset;
  int64_t end_offset; /* one past its last record */
  uint64_t bytes;
  int64_t max_timestamp_ms; /* -1 if it has none */
} mq_segment;

/* An element of an array, so it never grows. */
typedef struct mq_group_offset {
  const char* group;
  int64_t offset; /* the committed offset in this partition; -1 if the group has none */
} mq_group_offset;

typedef struct mq_partition {
  uint32_t size;
  int32_t partition;
  const char* topic;
  const char* argument; /* what follows the colon in retention.policy=NAME:ARGUMENT, or "" */
  int64_t now_ms;
  int64_t start_offset;
  int64_t end_offset;         /* the last stable offset */
  const mq_segment* segments; /* the segments on the leader's disk, oldest first */
  size_t segment_count;
  const mq_group_offset* groups; /* the groups that the policy named, in its order */
  size_t group_count;
} mq_partition;

/* mq sets both offsets to -1, which means no opinion. */
typedef struct mq_retention {
  uint32_t size;
  int64_t delete_before; /* deletes the records below this offset, even if retention.ms and retention.bytes keep them */
  int64_t keep_from;     /* keeps the records from this offset on, even if those settings or delete_before drop them */
} mq_retention;

typedef void (*mq_name_fn)(void* context, const char* name);

/* Decides how much of a partition to keep, for topics whose retention.policy names it. mq asks on the leader, at every
 * retention check. While a call fails, retention deletes nothing from the partition. */
typedef struct mq_retention_policy {
  uint32_t size;
  const char* name; /* for retention.policy; the plugin's name selects the policy too */
  /* Names the consumer groups whose offsets `decide` needs. May be null. */
  mq_status (*groups)(void* state, mq_call* call, const char* topic, const char* argument, mq_name_fn add,
                      void* context);
  mq_status (*decide)(void* state, mq_call* call, const mq_partition* partition, mq_retention* retention);
} mq_retention_policy;

/* ---- Extension point: password and token check ---- */

typedef struct mq_login {
  uint32_t size;
  const char* user;           /* with a token: the authorization id, which may be "" */
  const char* secret;         /* the password or the token */
  const char* client_address; /* an IP address */
  const char* listener;
} mq_login;

typedef struct mq_identity {
  uint32_t size;
  int64_t expires_ms; /* when the client must log in again, counted from 1970; mq sets -1, which means never */
  char user[256];     /* for ACLs and quotas, without "User:"; required for a token, by default the login's user */
} mq_identity;

/* Checks a login. MQ_OK accepts it, MQ_REFUSED rejects it, and MQ_NOT_FOUND leaves it to the next plugin. MQ_TRY_AGAIN
 * rejects it and counts as a failure of the plugin. One of the two functions may be null. */
typedef struct mq_authenticator {
  uint32_t size;
  mq_status (*check_password)(void* state, mq_call* call, const mq_login* login, mq_identity* identity); /* PLAIN */
  mq_status (*check_token)(void* state, mq_call* call, const mq_login* login, mq_identity* identity); /* OAUTHBEARER */
} mq_authenticator;

/* ---- The plugin ---- */

/* An element of an array, so it never grows. */
typedef struct mq_setting {
  const char* name;
  const char* help;
} mq_setting;

/* It must stay valid and unchanged while the plugin is loaded. Only `size`, `name` and `version` are required. */
typedef struct mq_plugin {
  uint32_t size;
  const char* name; /* lower-case letters, digits, '-' and '_'; the NAME of [plugins.NAME] */
  const char* version;
  const char* description;
  /* The settings that it reads; a null name ends the list. mq refuses to start with any other in [plugins.NAME]. If
   * the pointer is null, mq accepts every name. */
  const mq_setting* settings;
  /* Runs once at start and must not need the network. A failure stops the start. mq passes `*state` to later calls. */
  mq_status (*open)(const mq_host* host, mq_call* call, void** state);
  void (*close)(void* state);
  const mq_segment_store* segment_store;
  const mq_retention_policy* retention_policy;
  const mq_authenticator* authenticator;
} mq_plugin;

/* The one symbol that mq looks up. MQ_PLUGIN() defines it. */
__attribute__((visibility("default"))) const mq_plugin* mq_plugin_entry(void);

/* An ELF note in the section .note.mq.plugin. mq reads it from the file before any code of the plugin runs. */
typedef struct mq_abi_note {
  uint32_t name_size;  /* 3 */
  uint32_t value_size; /* 4 */
  uint32_t type;       /* 1 */
  char name[4];        /* "mq" */
  uint32_t abi;        /* MQ_PLUGIN_ABI */
} mq_abi_note;

/* Write `MQ_PLUGIN(my_plugin);` once, at file scope and outside any C++ namespace. */
#define MQ_PLUGIN(plugin)                                                                                   \
  const mq_plugin* mq_plugin_entry(void) { return &(plugin); }                                              \
  __attribute__((used, section(".note.mq.plugin"), aligned(4))) static const mq_abi_note mq_plugin_note = { \
      3, 4, 1, "mq", MQ_PLUGIN_ABI}

#ifdef __cplusplus
}
#endif

#endif
