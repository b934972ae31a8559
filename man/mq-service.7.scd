mq-service(7)

# NAME

mq-service - running a node under systemd

# DESCRIPTION

The Debian package runs 'mq serve' as a systemd service. The service and its user are both named mq. The service reports ready once it accepts clients. systemd restarts it if it fails or if one of its event loops hangs for a minute. Removing the package keeps the data and the configuration; purging it deletes both.

After meson install, or after unpacking the tarball into /usr/local: copy share/mq/mq.toml to /etc/mq, run systemd-sysusers, and enable the service.

# TERMS

_/etc/mq/mq.toml_
	the configuration, which upgrades keep. Validate it with 'mq config lint', and restart the service to apply it. A new install copies it from /usr/share/mq/mq.toml, which lists every setting and turns on the API and the console at 127.0.0.1:9644

_/var/lib/mq_
	the data directory, and the only writable path. For another data.dir and for log.dirs, add ReadWritePaths= with systemctl edit

_journalctl -u mq_
	the log. Filter it with -p warning or MQ\_EVENT=recovery. With logging.format = "json" it consists of JSON lines. There is no log file to rotate

# SEE ALSO

*mq*(1)
