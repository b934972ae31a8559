mq-s3(7)

# NAME

mq-s3 - connect tiered storage to S3 or to a directory

# DESCRIPTION

The plugin *tiered-storage* comes with mq. It serves two kinds of *remote.log.storage.url*:

*s3://*_BUCKET_*/*_PREFIX_
	Amazon S3, or another service with its API. The bucket must exist. The prefix is optional. This needs libcurl.

*file:///*_DIR_
	A directory. In a cluster, all nodes must see the same files there, for example through NFS. mq creates the directory at first use if its parent exists.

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
	The URL of the service. Default: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, endpoint_url of the profile, or Amazon S3.

*region*
	Default: AWS_REGION, AWS_DEFAULT_REGION, the region of the profile, or us-east-1.

*path.style*
	With *true*, the path of a request names the bucket; with *false*, the host does. The default, *auto*, uses the host on Amazon S3, unless the bucket's name has a dot.

*access.key.id*, *secret.access.key*, *session.token*
	An access key. If the file holds one, let only mq's user read it.

*profile*
	The profile in _~/.aws/credentials_ and _~/.aws/config_. Default: AWS_PROFILE, or "default".

*ca.file*
	A PEM file with the certificates to trust. Default: AWS_CA_BUNDLE, or those of the system.

*storage.class*
	The storage class of new objects, such as STANDARD_IA. Classes that need a restore before a read do not work.

Requests use the proxy in https_proxy or http_proxy, except for the hosts in no_proxy.

# CREDENTIALS

mq uses the first of these sources that is configured. If that source fails, mq reports it and does not try the next.

. *access.key.id* and *secret.access.key*.
. AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN.
. A web identity: AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN. AWS_ENDPOINT_URL_STS names another STS.
. The access key of the profile. AWS_SHARED_CREDENTIALS_FILE and AWS_CONFIG_FILE name other files. Profiles with role_arn, SSO or credential_process are not supported.
. The endpoint of a container (ECS, EKS Pod Identity): AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI.
. The role of an EC2 instance, through IMDSv2, unless AWS_EC2_METADATA_DISABLED is true. AWS_EC2_METADATA_SERVICE_ENDPOINT names another address.

Temporary credentials are refreshed before they expire. The shared files are read again every five minutes, and when the store rejects their key.

The credentials need s3:GetObject, s3:PutObject and s3:DeleteObject on the prefix, and s3:ListBucket on the bucket.

# THE BUCKET

Do not let a lifecycle rule expire or archive the current objects below the prefix: mq deletes them when the topic's retention ends. In a bucket with versioning, add a rule that expires old versions. For encryption at rest, set the bucket's default encryption.

Several clusters may share a prefix, because each writes below its own cluster id.

# SEE ALSO

*mq-tiering*(7), *mq-tier*(1), *mq-plugin*(7), *mq.toml*(5)
