mq-kubernetes(7)

# NAME

mq-kubernetes - run a cluster on Kubernetes or under Compose

# DESCRIPTION

The Helm chart in _etc/helm_ of the source tree runs a secured cluster without an operator, a sidecar or rights in the Kubernetes API. A pod is ready only when its node has caught up (*mq-ready*(1)). So rolling restarts and evictions stop one node at a time, and wait for it.

You need Kubernetes 1.28, Helm 3.14, a default storage class, and an image that was built as _etc/Containerfile_ describes. The examples use the release _mq_ in the namespace _default_.

# INSTALLING

Write a file _values.yaml_. _etc/helm/values.yaml_ lists all values, and the chart refuses unknown ones.

	```
	image: registry.example.org/mq:0.1.0
	# For a test cluster with fewer than three hosts:
	# onePodPerHost: false
	# controllers: {resources: {requests: {cpu: 100m, memory: 256Mi}}}
	```

Then create the certificates and the first admin, and install the chart. Do not start the node that the first command suggests.

```
mq security init mq.default.svc.cluster.local --alt-name '*.mq-nodes.default.svc.cluster.local'
kubectl create secret generic mq-security --from-file mq-security/node-1
helm install mq etc/helm -f values.yaml --wait
```

The pods mq-0 to mq-2 are now controllers and brokers, with the node ids 0 to 2. The number of controllers and the size in *storage* cannot change later; to grow a volume, edit its claim. Keep the folder _mq-security_ secret, and keep it for renewals. *helm uninstall* keeps the volumes.

A broker's rack is the zone of its pod. Kubernetes copies the zone to pods from version 1.35, and in 1.34 with the feature gate PodTopologyLabelsAdmission. On other clusters, set *brokers.zones* and *controllers.broker: false*.

# CLIENTS

Commands in the pods log in as the first admin.

```
helm test mq
kubectl exec mq-0 -- mq topic create orders -p 6
seq 100 | kubectl exec -i mq-0 -- mq produce orders
kubectl exec mq-0 -- mq consume orders -e
kubectl exec mq-0 -- mq user add shop --generate > shop.password
kubectl exec mq-0 -- mq acl add --allow-principal shop --producer --topic orders
```

Applications connect to mq.default.svc.cluster.local:9092 with SASL\_SSL and SCRAM-SHA-512, and trust _mq-security/ca.pem_. While the quorum is lost, no pod is ready and that Service has no endpoints. Clients that must start then also need names of pods, such as mq-0.mq-nodes.default.svc.cluster.local.

The console is at /console/ on port 9644 of the same Service, over HTTPS. _mq-security/node-1/first-admin_ has the login. For *kubectl port-forward service/mq 9644*, add *--alt-name localhost* to the first command.

# DECLARED TOPICS AND USERS

A broker creates what is missing of *declare* before it is ready. The fields are those of *mq-declarations*(7), but passwords come from Secrets:

	```
	declare:
	  topics:
	    - {name: invoices, partitions: 6, config: {retention.ms: 30d}}
	  users:
	    - {name: billing, passwordSecret: {name: billing, key: password}}
	  acls:
	    - {principal: billing, topic: invoices, operations: [Write]}
	  quotas:
	    - {user: billing, producer_byte_rate: 10M}
	```

A change restarts the brokers one by one, and an invalid entry stops the first. A start alters and deletes nothing. To alter what exists, including a password whose Secret changed, run *mq apply /etc/mq-declared/cluster.toml* in a broker's pod after the roll.

Remove an entry from *declare* before you delete its topic, user, ACL, quota or Secret. Otherwise the next broker that restarts creates the item again, or cannot start without the Secret.

# ACCESS FROM OUTSIDE

*outside.type* adds a second listener, the Service mq-outside for bootstrap, and mq-outside-ID for each broker. The certificate needs every name or address that clients use, so give each to *mq security init* as a further *--alt-name*.

_NodePort_
	Bootstrap is on port 31092 of any host. A broker advertises the address of its host, or *outside.host*, with port 31000 plus its id.

_LoadBalancer_
	*outside.host* is a pattern such as mq-{id}.example.org. Point each name at its Service, for example with {id} in *outside.annotations*.

_ClusterIP_
	The same, behind your own routes that pass TLS through. Set *outside.port* to their port.

# UPGRADING

A new *image* or *config* restarts the pods one by one. Topics with three replicas stay writable.

```
helm upgrade mq etc/helm --reset-then-reuse-values --set config.num.partitions=6
kubectl rollout status statefulset/mq --timeout=30m
```

A restarted pod has a new address. The other nodes find it within seconds, but clients in Kubernetes wait for the DNS cache, usually up to 30 seconds. A command that needs that broker may fail meanwhile. So a roll pauses for *upgrade.minReadySeconds* after each pod. Before Kubernetes 1.34, a pod instead stays unready for that long after every start. The first upgrade after Kubernetes reaches 1.34 therefore restarts the pods; pause automatic syncs until all hosts are upgraded.

Each upgrade restarts only one StatefulSet. With separate brokers, repeat the upgrade for mq-broker when the first roll has ended. After a new version runs everywhere, finalize it as *mq-upgrading*(7) describes.

The chart refuses to begin a roll while a pod is not ready, because Kubernetes would stop a second one. *helm rollback* and *kubectl rollout restart* skip these checks. So go back with another upgrade, and restart with a changed value in *podAnnotations*.

A setting that stops the start takes down the first pod, and the roll stops there. Read *kubectl logs*, upgrade with the corrected value, and delete that pod. Do so soon, because any other pod that restarts reads the same file. If the pod belongs to mq-broker, add *--set upgrade.roll=mq-broker* to that upgrade, and *--set upgrade.roll=* to the next one.

Tools that use *helm template*, such as Argo CD, give the chart no view of the cluster. Then pass *--kube-version*, name the set that may restart in *upgrade.roll*, check that all pods are ready, and run *mq broker check-empty* before you remove brokers.

*kubectl drain* needs no preparation: the disruption budget allows one eviction at a time.

# SEVERAL VOLUMES

Each entry of *storage.disks* gives every pod a volume for partitions, at _/mnt/mq/disk-N_. The volume _data_ then holds only the metadata and the cache of tiered storage.

	```
	brokers:
	  replicas: 3
	  storage:
	    className: ssd
	    disks: [{size: 4Ti}, {size: 8Ti, className: hdd}]
	```

Kubernetes cannot change the volumes of a StatefulSet. To add one, append it to the list, delete the StatefulSet with *--cascade=orphan*, and upgrade the release. If they are the first, *mq disk drain* _ID_ _/var/lib/mq_ then moves the partitions to them.

To replace one volume, drain it if it still works, and delete its claim and the pod. The new pod reports the disk as missing until you run *mq disk forget* (*mq-disks*(7)).

# A LOST VOLUME

Delete the claim and the pod, for one node at a time. The claims of *storage.disks* are named like _disk-0-mq-1_; for these, see above. The new pod is ready when it has copied its replicas and votes again. Partitions that had their only replica there need a backup; see *mq-recovery*(7).

```
kubectl delete pvc data-mq-1 --wait=false
kubectl delete pod mq-1
until kubectl wait --for=condition=Ready pod/mq-1; do sleep 1; done
```

# ADDING BROKERS

Further brokers have ids from 100. They get existing partitions when you move them. The other pods restart only when the cluster reaches three brokers or falls below that, because the defaults for replicas change.

```
helm upgrade mq etc/helm --reset-then-reuse-values --set brokers.replicas=1 --wait
kubectl exec mq-0 -- mq cluster health --wait 120
kubectl exec mq-0 -- mq cluster balance --throttle 50M --wait 1h --yes
```

# REMOVING BROKERS

The brokers with the highest ids go first. Decommission each before and after you lower the count.

```
kubectl exec mq-0 -- mq cluster health --wait 120
kubectl exec mq-0 -- mq broker decommission 100 --yes
helm upgrade mq etc/helm --reset-then-reuse-values --set brokers.replicas=0
kubectl wait --for=delete pod/mq-broker-100 --timeout=2m
kubectl exec mq-0 -- mq broker decommission 100 --yes
```

The upgrade fails while a departing broker holds replicas; *kubectl logs job/mq-check-empty* names it. The broker's claim stays until you delete it.

# CERTIFICATES

The certificates last one year. The nodes take new ones within about two minutes, without a restart.

```
mq security renew
kubectl create secret generic mq-security --from-file mq-security/node-1 --dry-run=client -o yaml | kubectl replace -f -
```

*security.server* and *security.peer* take TLS Secrets of your own, or issuers of cert-manager. They need two different authorities (*mq-security*(7)). The Secret mq-security then needs only the key first-admin, with the value admin:PASSWORD. If you change that user's password, change it there too, because commands in the pods use it.

# TIERED STORAGE, PLUGINS AND MONITORING

	```
	tieredStorage:
	  url: s3://logs/mq
	  settings: {region: eu-central-1}
	  credentialsSecret: s3-keys   # or serviceAccountName, for a web identity
	plugins:
	  - {file: ldap.so, volume: {configMap: {name: ldap-plugin}}}
	config:
	  plugins.ldap.url: ldaps://ldap.example.org
	monitoring:
	  podMonitor: true
	  endpoint:
	    basicAuth:
	      username: {name: scraper, key: user}
	      password: {name: scraper, key: password}
	```

A plugin that needs further libraries belongs in an image of your own, in /usr/lib/mq/plugins. The scraper's user needs Describe on the cluster, and dedicated controllers need a client certificate instead. *--set-file monitoring.rules=etc/monitoring/alerts.yml* installs the alerts of *mq-monitoring*(7).

# RESTRICTED NAMESPACES

The chart's NetworkPolicy opens the client and HTTP ports to every source, even in a namespace that denies by default. *network.from* narrows that, so it must also list Prometheus and outside clients. Where egress is denied too, set *network.egress*. The chart adds its own pods and DNS, so both lists may be empty:

	```
	network:
	  from: [{podSelector: {matchLabels: {app: shop}}}]
	  egress: [{ports: [{port: 443}]}]   # for S3
	```

On OpenShift, a new cluster leaves the user and group ids to the platform. An upgrade keeps the ids unless you set *podUser*; other ids work only on volumes that support fsGroup. Under *helm template*, set *podUser* to _assigned_, or to 9092 if the cluster already runs as that user. The chart has not been run on OpenShift.

Every pod has resource requests. If a ResourceQuota counts limits, add them to *controllers.resources* and *brokers.resources*. Leave room for one pod with *hookResources*.

# AS A DEPENDENCY

A parent chart can use *condition: mq.enabled*. Objects are named after the release, so set *mq.fullnameOverride* at the first install to keep them apart from the parent's. Another name would start an empty cluster. The chart refuses that upgrade, except under *helm template*. To add a second cluster under an alias, repeat its name in its *upgrade.newCluster*.

# COMPOSE

_etc/compose.yaml_ starts three nodes for development, without logins, from the image _mq_ or the one in MQ\_IMAGE.

	```
	docker compose -f etc/compose.yaml up --wait    # or: podman-compose -f etc/compose.yaml up -d
	mq broker list
	```

The host connects to localhost:9092, and containers on the network _mq_ connect to mq1:9092. The console is at http://localhost:9644/console/. All ports are published on 127.0.0.1 only.

The nodes create the topics of _etc/compose-topics.toml_ before they report ready. For a file of your own, set MQ\_APPLY to its absolute path; see *mq-declarations*(7).

# THE IMAGE

The image runs *mq serve* as user 9092, with its data in /var/lib/mq. It listens on port 9092 and advertises localhost:9092. A file that is mounted at /etc/mq/mq.toml overrides those addresses, and MQ\_CFG\_NAME variables override the file. Only MQ\_CFG\_DATA\_DIR or *--data-dir* moves the data. The image's arguments are those of mq, unless the first is *sh*, *bash* or a path. *mq-testing*(7) describes its health check, and how it acts with the variables of Kafka's image.

# LIMITS

The chart needs IPv4. It is tested on one node with Kubernetes 1.34 and Helm 4, and the Compose file with podman-compose. Other versions, Docker, several hosts or zones, resource limits, the NetworkPolicy, load balancers, cert-manager and the Prometheus operator are untested.

# SEE ALSO

*mq-ready*(1), *mq-cluster*(7), *mq-security*(7), *mq-s3*(7), *mq-plugin*(7), *mq-upgrading*(7)
