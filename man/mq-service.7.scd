mq-service(7)

# NAME

mq-service - a node under systemd

# DESCRIPTION

The Debian package runs mq serve as the service and the user mq. The service is ready when clients are served, and is started again when it fails or one of its loops stands still for a minute. Removing the package keeps data and settings; purging deletes them.

After meson install or unpacking the tarball into /usr/local: copy share/mq/mq.toml to /etc/mq, run systemd-sysusers, and enable the service.

# TERMS

_/etc/mq/mq.toml_
	its settings, kept by upgrades; mq config lint checks them, a restart applies them

_/var/lib/mq_
	its data, and the only place where it may write; another data.dir needs ReadWritePaths= (systemctl edit mq)

_journalctl -u mq_
	its log; -p warning or MQ\_EVENT=recovery narrow it. With logging.format = "json" it is JSON lines. There is no file to rotate

# SEE ALSO

*mq*(1)
