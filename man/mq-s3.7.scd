mq-s3(7)

# NAME

mq-s3 - connect tiered storage to S3 or to a directory

# DESCRIPTION

The plugin *tiered-storage* comes with mq. It serves two kinds of *remote.log.storage.url*:

*s3://*_BUCKET_*/*_PREFIX_
	Amazon S3, or another service with its API. The bucket must exist. The prefix is optional. This needs libcurl.

*file:///*_DIR_
	A directory. In a cluster, all nodes must see the same files there, for example through NFS. mq creates the directory at first use if its parent exists. Under the systemd unit, add the directory to ReadWritePaths= with *systemctl edit mq*, and do not use /tmp or /var/tmp.

A node starts while its store is unreachable. Errors of the store appear in the log, in *mq tier status* and in *mq cluster health*.

# CONFIGURATION

On AWS, the URL and the region are enough. Another service also needs its endpoint in _mq.toml_:

```
"remote.log.storage.url" = "s3://logs/mq"

[plugins.tiered-storage]
endpoint = "https://s3.example.com"
region = "eu-central-1"
```

*endpoint*
	The URL of the service. Default: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, endpoint_url for s3 in the profile's services section, endpoint_url of the profile, or Amazon S3 in the domain of the region's partition. AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true skips the first four.

*region*
	Default: AWS_REGION, AWS_DEFAULT_REGION, the region of the profile, or us-east-1.

*path.style*
	With *true*, the path of a request names the bucket; with *false*, the host does. The default, *auto*, uses the host on Amazon S3, unless the bucket's name has a dot.

*access.key.id*, *secret.access.key*, *session.token*
	An access key. If the file holds one, let only mq's user read it.

*profile*
	The profile in _~/.aws/credentials_ and _~/.aws/config_. Default: AWS_PROFILE, or "default".

*ca.file*
	A PEM file with the certificates to trust instead of the system's. Default: AWS_CA_BUNDLE, or those of the system.

*storage.class*
	The storage class of new records, such as STANDARD_IA. Manifests and other small objects get the default class. A node refuses to start with GLACIER or DEEP_ARCHIVE, because their objects cannot be read.

Requests use the proxy in https_proxy or http_proxy, except for the hosts in no_proxy. mq follows the redirects 307 and 308 to the host that the store names, but never from HTTPS to HTTP. A 301 means that the region or the endpoint is wrong. If the store rejects the time of a request, mq uses the store's clock and logs a warning. An upload counts only if its response has an ETag. If that looks like the MD5 of other data, mq downloads the object and compares it. After one equal download it no longer compares ETags.

# CREDENTIALS

mq uses the first of these sources that is configured. If that source fails, mq reports it and does not try the next.

. *access.key.id* and *secret.access.key*.
. AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN.
. A web identity: AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN. AWS_ENDPOINT_URL_STS or the profile names another STS.
. The access key of the profile. AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE name other files. Profiles with role_arn, SSO or credential_process are not supported.
. The endpoint of a container (ECS, EKS Pod Identity): AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI, with AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE or AWS_CONTAINER_AUTHORIZATION_TOKEN. A URI without HTTPS must name loopback or the agent of ECS or EKS.
. The role of an EC2 instance, through IMDSv2, unless AWS_EC2_METADATA_DISABLED is true. AWS_EC2_METADATA_SERVICE_ENDPOINT names another address.

Temporary credentials are refreshed before they expire. The shared files are read again every five minutes, and when the store rejects their key.

The credentials need s3:GetObject, s3:PutObject and s3:DeleteObject on the prefix, and s3:ListBucket on the bucket. If the bucket encrypts with a KMS key, they also need kms:GenerateDataKey and kms:Decrypt on that key.

# THE BUCKET

Do not let a lifecycle rule expire or archive the current objects below the prefix: mq deletes them when the topic's retention ends. mq logs a warning if the store announces an expiry. For encryption at rest, set the bucket's default encryption.

In a bucket with versioning, a deletion only adds a delete marker; mq never deletes versions. Add a rule that expires noncurrent versions and delete markers. With Object Lock, those versions stay until their lock ends. A store that refuses to delete a locked object is reported, and mq tries again. It stops at the first refusal, so one locked object can keep the other garbage of its partition, or of its deleted topic, in the store.

Several clusters may share a prefix, because each writes below its own cluster id.

# SEE ALSO

*mq-tiering*(7), *mq-tier*(1), *mq-plugin*(7), *mq.toml*(5)
