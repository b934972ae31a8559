"""Certificates for tests, made by the openssl command, so that they do not depend on mq's own authority."""
import itertools
import pathlib
import subprocess

KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
# Strict verification, which is the default of Python 3.13, needs these in an authority.
SIGNS = "keyUsage=critical,digitalSignature,keyCertSign"
INTERMEDIATE = f"basicConstraints=critical,CA:true {SIGNS}"
_numbers = itertools.count()


def openssl(*words, text=None):
    done = subprocess.run(["openssl", *map(str, words)], input=text, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stderr
    return done.stdout


def _new_path(directory):
    return pathlib.Path(directory) / f"certificate-{next(_numbers)}.pem"


def self_signed(directory, subject="/CN=self", hosts="IP:127.0.0.1"):
    """The path of a file with a key and its certificate."""
    path = _new_path(directory)
    path.write_text(openssl("req", "-x509", *KEY, "-keyout", "-", "-subj", subject, "-days", 1000, "-addext", f"subjectAltName={hosts}",
                            "-addext", SIGNS))
    return path


def pkcs12(source, *options):
    """The path of a store with the password hunter2. Its name ends in .jks, as those of keytool's stores often do."""
    path = _new_path(source.parent).with_suffix(".jks")
    openssl("pkcs12", "-export", "-in", source, "-out", path, "-passout", "pass:hunter2", *options)
    return path


def replace(path, *sources):
    """Gives the file the joined content of the others, in one step."""
    path.with_suffix(".new").write_bytes(b"".join(source.read_bytes() for source in sources))
    return path.with_suffix(".new").replace(path)


class Authority:
    def __init__(self, directory, name="test authority", issuer=None):
        self.directory = directory
        self.pair = issuer.issue(f"/CN={name}", extension=INTERMEDIATE) if issuer else self_signed(directory, f"/CN={name}")
        self.path = _new_path(directory)  # the certificate alone
        self.path.write_text(openssl("x509", "-in", self.pair))
        self.intermediates = self.path.read_text() + issuer.intermediates if issuer else ""

    def issue(self, subject="/CN=broker", hosts="IP:127.0.0.1", days=100, extension="basicConstraints=CA:false", key=KEY):
        """The path of a file with a key, its certificate and the intermediate authorities. With days=-1 it has expired."""
        path = _new_path(self.directory)
        extensions = [f"subjectAltName={'critical,' if subject == '/' else ''}{hosts}", *extension.split()]
        request = openssl("req", "-new", *key, "-keyout", path, "-utf8", "-subj", subject, *(word for each in extensions for word in ("-addext", each)))
        validity = ["-days", days]
        if days < 0 and tuple(map(int, openssl("version").split()[1].split(".")[:2])) >= (3, 4):  # it refuses an end before the start
            validity += ["-not_before", "20200101000000Z"]
        certificate = openssl("x509", "-req", "-CA", self.pair, *validity, "-copy_extensions", "copy", text=request)
        path.write_text(path.read_text() + certificate + self.intermediates)
        return path
