mq-production(7)

# NAME

mq-production - a checklist for a cluster that holds real data

# NODES

- Run three or five controllers, on separate machines (*mq-cluster*(7)).
- Give each node its own disks (*mq-disks*(7)), and try your load on them (*mq-sizing*(7)).
- Set *advertised.listeners*, and *broker.rack* if there are zones.
- Synchronize the clocks. Retention deletes early if one is ahead.

# DATA

- Start three brokers before the first client. A topic that is created earlier gets fewer replicas.
- Keep the defaults: *durability=fsync*, two of three replicas in sync, no unclean elections.
- Let producers use acks=all and idempotence (*mq-delivery*(7)).
- Choose each topic's retention. The default is 7 days, without a size limit.
- Give each share group a dead-letter topic (*mq-queues*(7)).
- Back up the nodes or use tiered storage, and rehearse a restore (*mq-recovery*(7)).

# SECURITY

- Turn on TLS, logins and ACLs; they are off by default (*mq-security*(7)).
- Keep the authorities off the nodes. Plan the renewal of the certificates, which last a year.
- Keep *http.listen* internal, or set *http.metrics.login.required*.
- Set a default quota.

# BEFORE THE FIRST TRAFFIC

- Scrape every node, and load the alert rules (*mq-monitoring*(7)).
- Run *mq doctor* on a client's machine, and resolve its warnings.
- Kill one node under load, and follow *mq-troubleshooting*(7).

# SEE ALSO

*mq-install*(7), *mq-kubernetes*(7), *mq-upgrading*(7)
