# mq-kubernetes(7) is the guide. values.schema.json refuses unknown names.

image: ""  # required: built from etc/Containerfile
imagePullPolicy: IfNotPresent
imagePullSecrets: []
clusterDomain: cluster.local
fullnameOverride: ""  # NAME below; default: the release's name. Another name is another cluster, with new volumes
enabled: true  # only for the `condition` of a parent chart

# The StatefulSet NAME, with node ids from 0.
controllers:
  replicas: 3  # 1, 3 or 5; it cannot change later
  broker: true  # false: they hold no partitions
  storage: {size: 20Gi, className: "", disks: []}  # disks: volumes for the partitions, each {size, className}
  resources:  # a node has one shard for each requested CPU, rounded up
    requests: {cpu: 1, memory: 1Gi}
  nodeSelector: {}
  tolerations: []

# The StatefulSet NAME-broker, with node ids from 100.
brokers:
  replicas: 0
  # For clusters that do not copy the zone to pods: one set of `replicas` brokers for each zone, with ids from 100, 200, ...
  zones: []
  storage: {size: 20Gi, className: "", disks: []}
  resources:
    requests: {cpu: 1, memory: 1Gi}
  nodeSelector: {}
  tolerations: []

onePodPerHost: true
# The user and group id: a number, or `assigned` by the platform.
podUser: auto  # that of the running cluster; for a new one, assigned on OpenShift, and else 9092
hookResources:  # of the pods of `helm test` and of the check before brokers are removed
  requests: {cpu: 100m, memory: 64Mi}
  limits: {cpu: 500m, memory: 256Mi}

# Settings of mq.toml(5) for all nodes, such as `num.partitions: 6`. If one is a password, key or token, the chart keeps
# them all in the Secret NAME-settings. To keep a secret out of the values too, pass it in `env`.
config: {}

# A broker creates what is missing when it starts. The entries have the fields of mq-declarations(7).
declare:
  topics: []  # {name: orders, partitions: 6, config: {retention.ms: 30d}}
  users: []  # {name: shop, passwordSecret: {name: shop-login, key: password}}
  acls: []  # {principal: shop, topic: orders, operations: [Write]}
  quotas: []  # {user: shop, producer_byte_rate: 10M}

security:
  enabled: true  # TLS, logins, ACLs, and mutual TLS between nodes
  secret: ""  # the files of a node of `mq security init`; default NAME-security
  admin: admin  # the user in that Secret's file first-admin
  # Instead of that Secret's certificates: a Secret with tls.crt, tls.key and ca.crt, or cert-manager's issuerRef for one.
  # The two need different CAs.
  server: {secret: "", issuerRef: {}, altNames: []}
  peer: {secret: "", issuerRef: {}}

console: true  # the JSON API and the console, on port 9644
networkPolicy: true  # opens the peer port to the nodes only, and the other ports to network.from
network:
  from: any  # or a list of a NetworkPolicy's peers; the chart adds its own pods
  egress: unmanaged  # or a list of egress rules; the chart adds the nodes and DNS, and denies the rest

# A second listener, with one Service for each broker and NAME-outside for bootstrap.
outside:
  type: None  # NodePort, LoadBalancer, or ClusterIP behind a route that passes TLS through
  host: ""  # what clients are told, such as mq-{id}.example.org; for NodePort the default is the host's address
  port: 9094  # what clients are told, except for NodePort
  nodePortBase: 31000  # a broker has this port plus its id, and bootstrap has it plus 92
  annotations: {}  # of the Services; {id} is the node id, or "bootstrap"

tieredStorage:
  url: ""  # s3://BUCKET/PREFIX
  settings: {}  # of mq-s3(7), such as endpoint and region
  credentialsSecret: ""  # with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY

# Plugins beside the shipped ones, each a file of a volume: {file: ldap.so, volume: {configMap: {name: ...}}}
plugins: []

monitoring:  # for the Prometheus operator
  podMonitor: false
  endpoint: {}  # further fields of its endpoint, such as basicAuth
  rules: ""  # --set-file monitoring.rules=etc/monitoring/alerts.yml
  labels: {}

upgrade:
  minReadySeconds: 30  # between two pods; clients need the DNS cache time to learn a new address
  allowUnready: false  # restart pods although another one is not ready
  roll: ""  # the one StatefulSet that may restart pods; by default the first that is out of date
  newCluster: ""  # a NAME under which an upgrade may start an empty cluster, although the release has another

# These go into each node's pod as they are.
serviceAccountName: ""
priorityClassName: ""
podAnnotations: {}
env: []
volumes: []
volumeMounts: []
