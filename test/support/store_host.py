"""Calls the tiered-storage plugin through its C interface, as mq does, but with no retries between test and store."""
import ctypes
import os
import pathlib
import time
import unittest.mock
from ctypes import CFUNCTYPE, POINTER, Structure, byref, c_char_p, c_int32, c_int64, c_size_t, c_uint32, c_uint64, c_void_p

from support.node import MQ

PLUGIN = pathlib.Path(MQ).parent / "plugins" / "tiered-storage.so"
OK, NOT_FOUND, TRY_AGAIN, REFUSED = range(4)

Remaining = CFUNCTYPE(c_int64, c_void_p)
Fail = CFUNCTYPE(c_int32, c_void_p, c_int32, c_char_p)
Setting = CFUNCTYPE(c_void_p, c_void_p, c_char_p)
Log = CFUNCTYPE(None, c_void_p, c_int32, c_char_p)
Read = CFUNCTYPE(c_int32, c_void_p, c_uint64, c_void_p, c_size_t)
Found = CFUNCTYPE(c_int32, c_void_p, c_char_p, c_uint64, c_int64)


class Call(Structure):
    _fields_ = [("size", c_uint32), ("remaining_ms", Remaining), ("fail", Fail)]


class Host(Structure):
    _fields_ = [("size", c_uint32), ("version", c_char_p), ("setting", Setting), ("log", Log)]


def operation(*arguments):
    return CFUNCTYPE(c_int32, c_void_p, POINTER(Call), *arguments)


class SegmentStore(Structure):
    _fields_ = [("size", c_uint32), ("schemes", c_void_p), ("open", operation(c_char_p, c_void_p)), ("close", CFUNCTYPE(None, c_void_p)),
                ("put", operation(c_char_p, c_uint64, Read, c_void_p)),
                ("get", operation(c_char_p, c_uint64, c_void_p, c_size_t, c_void_p, c_void_p)),
                ("remove", operation(c_char_p)), ("list", operation(c_char_p, Found, c_void_p))]


class Plugin(Structure):
    _fields_ = [("size", c_uint32), ("name", c_char_p), ("version", c_char_p), ("description", c_char_p), ("settings", c_void_p),
                ("open", operation(c_void_p)), ("close", CFUNCTYPE(None, c_void_p)), ("segment_store", POINTER(SegmentStore))]


class StoreError(Exception):
    def __init__(self, status, message):
        super().__init__(status, message)
        self.status, self.message = status, message


def fails(status, *words):
    """A context in which a call must fail with this status, and with these words in its message."""
    class Expectation:
        def __enter__(self):
            return self

        def __exit__(self, _, raised, __):
            assert raised is not None, "the call succeeded"
            if not isinstance(raised, StoreError):
                return False
            self.message = raised.message
            assert raised.status == status and all(word in raised.message for word in words), (raised, status, words)
            return True

    return Expectation()


class Store:
    """`environment` is all that the plugin sees of AWS's variables. The names of settings have `_` for `.`."""

    def __init__(self, url, environment=None, **settings):
        environment = environment or {}
        if url.startswith("s3:"):  # the defaults are real hosts, which no test may reach
            assert "endpoint" in settings or "AWS_ENDPOINT_URL" in environment
            assert environment.get("AWS_EC2_METADATA_DISABLED") == "true" or "AWS_EC2_METADATA_SERVICE_ENDPOINT" in environment
        entry = ctypes.CDLL(str(PLUGIN)).mq_plugin_entry
        entry.restype = POINTER(Plugin)
        self.plugin = entry().contents
        self.table = self.plugin.segment_store.contents
        self.timeout = 60
        self.warnings = []
        values = {name.replace("_", ".").encode(): ctypes.create_string_buffer(str(value).encode()) for name, value in settings.items()}
        self.host = Host(ctypes.sizeof(Host), b"test", Setting(lambda _, name: ctypes.addressof(values[name]) if name in values else None),
                         Log(lambda _, level, text: self.warnings.append(text.decode())))
        self.state, self.store = c_void_p(), c_void_p()
        with unittest.mock.patch.dict(os.environ, environment):
            self.call(self.plugin.open, ctypes.addressof(self.host), byref(self.state))
        self.call(self.table.open, self.state, url.encode(), byref(self.store))

    def call(self, function, subject, *arguments):
        deadline, messages = time.monotonic() + self.timeout, []
        call = Call(ctypes.sizeof(Call), Remaining(lambda _: max(0, int((deadline - time.monotonic()) * 1000))),
                    Fail(lambda _, status, text: messages.append(text.decode()) or status))
        if status := function(subject, byref(call), *arguments):
            raise StoreError(status, "".join(messages))

    def put(self, key, data, readable=None):
        """Reading the data fails beyond `readable` bytes."""
        def read(_, offset, buffer, length):
            if offset + length > (len(data) if readable is None else readable):
                return REFUSED
            ctypes.memmove(buffer, data[offset:offset + length], length)
            return OK

        self.call(self.table.put, self.store, key.encode(), len(data), Read(read), None)

    def get(self, key, offset=0, length=1 << 20):
        """The bytes, and the size of the object."""
        buffer, copied, size = ctypes.create_string_buffer(length), c_size_t(), c_uint64()
        self.call(self.table.get, self.store, key.encode(), offset, buffer, length, byref(copied), byref(size))
        return buffer.raw[:copied.value], size.value

    def remove(self, key):
        self.call(self.table.remove, self.store, key.encode())

    def list(self, prefix=""):
        """(key, size, time in ms), sorted"""
        rows = []
        self.call(self.table.list, self.store, prefix.encode(), Found(lambda _, key, *rest: rows.append((key.decode(), *rest)) or OK), None)
        return sorted(rows)

    def keys(self, prefix=""):
        return [row[0] for row in self.list(prefix)]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.table.close(self.store)
        self.plugin.close(self.state)
