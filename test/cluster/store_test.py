"""The tiered-storage plugin by itself: its contract on a directory and on S3, and what it makes of a store's faults."""
import concurrent.futures
import dataclasses
import os
import pathlib
import random
import ssl
import subprocess
import tempfile
import time

from support.s3 import CUT, SLOW_DOWN, Bucket, Response, Server, error, http_date
from support.store_host import NOT_FOUND, REFUSED, TRY_AGAIN, Store, fails

DATA = random.Random(1).randbytes(2_500_000)


def check_contract(store):
    assert store.list() == []
    store.put("a/b/0.log", DATA)
    store.put("a/b/0.log", DATA)
    store.put("a/bc", b"x")
    store.put("empty", b"")
    size = len(DATA)
    for offset, length in [(0, size), (0, size + 1), (0, 1), (7, 1_200_000), (size - 1, 5), (size, 1), (size + 9, 1)]:
        assert store.get("a/b/0.log", offset, length) == (DATA[offset:offset + length], size), (offset, length)
    assert store.get("empty") == (b"", 0)
    assert [row[:2] for row in store.list()] == [("a/b/0.log", size), ("a/bc", 1), ("empty", 0)]
    assert all(abs(modified / 1000 - time.time()) < 600 for _, _, modified in store.list())
    assert store.keys("a/b") == ["a/b/0.log", "a/bc"]
    assert store.keys("a/b/") == store.keys("a/b/0.log") == ["a/b/0.log"]
    assert store.keys("none/") == []
    with fails(NOT_FOUND):
        store.get("a/b/1.log")
    with fails(REFUSED, "cannot read the data"):
        store.put("half", DATA, readable=len(DATA) // 2)
    for key in ["../out", "a/../b", "/a", "a//b", "a/", ""]:
        with fails(REFUSED, "a part of the key"):
            store.put(key, b"x")
    for key in ["a/b/0.log", "a/b/0.log", "a/bc", "empty", "never/there"]:
        store.remove(key)
    assert store.list() == []


def churn(store, rounds):
    """Threads share folders, so that one's remove meets another's put."""
    def work(number):
        for round_number in range(rounds):
            key, data = f"x/y/z/{number}-{round_number}", DATA[number:number + 1000]
            store.put(key, data)
            assert store.get(key) == (data, len(data))
            assert key in store.keys("x/")
            store.remove(key)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(work, range(4)))
    assert store.list() == []


def test_a_directory_keeps_the_contract_and_no_empty_folders():
    with tempfile.TemporaryDirectory() as folder, Store(f"file://{folder}/my%20store") as store:
        check_contract(store)
        churn(store, 50)
        assert os.listdir(f"{folder}/my store") == []


def test_a_missing_directory_is_an_error_and_not_an_empty_store():
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder) / "mount" / "store"
        with Store(f"file://{root}") as store:
            with fails(REFUSED, str(root), "create or mount it"):
                store.put("k", b"x")
            root.parent.mkdir()
            store.put("k", b"x")
            root.rename(root.parent / "away")
            for call in (store.list, lambda: store.get("k"), lambda: store.remove("k"), lambda: store.put("l", b"x")):
                with fails(REFUSED, "does not exist"):
                    call()
            (root.parent / "away").rename(root)
            assert store.get("k") == (b"x", 1)


def test_only_old_temporary_files_are_removed():
    with tempfile.TemporaryDirectory() as folder, Store(f"file://{folder}") as store:
        for name in (".tmp-old", ".tmp-new"):
            pathlib.Path(folder, name).write_bytes(b"part")
        os.utime(f"{folder}/.tmp-old", (0, 0))
        assert store.list() == []
        store.put("k", b"x")
        assert sorted(os.listdir(folder)) == [".tmp-new", "k"]


def test_invalid_urls_and_settings_say_what_to_write():
    for url in ["file://relative/path", "file:///", "file://"]:
        with fails(REFUSED, "file:///srv/mq-tier"):
            Store(url)
    with Bucket(create=False) as bucket:
        for url, settings, word in [("s3://", {}, "s3://BUCKET/PREFIX"), ("s3://id:secret@b/p", {}, "s3://BUCKET/PREFIX"),
                                    ("s3://b/p?region=x", {}, "no parameters"), ("s3://b/p/../q", {}, "'..'"),
                                    ("s3://b", {"endpoint": "127.0.0.1:1"}, "invalid endpoint"), ("s3://b", {"storage_class": "GLACIER"}, "unreadable"),
                                    ("s3://b", {"region": "a/b"}, "invalid region"), ("s3://b", {"path_style": "yes"}, "true, false or auto"),
                                    ("s3://b", {"access_key_id": "id"}, "secret.access.key"), ("s3://b", {"profile": "none"}, "'none'"),
                                    ("s3://b", {"server_side_encryption": "kms"}, "must be AES256"), ("s3://b", {"kms_key_id": "k"}, "needs server.side"),
                                    ("s3://b", {"server_side_encryption": "aws:kms", "kms_key_id": "k\n"}, "without spaces")]:
            with fails(REFUSED, word):
                Store(url, bucket.environment, **settings)
        with Store(bucket.url, bucket.environment):
            assert bucket.requests == []


def test_s3_keeps_the_contract():
    with Bucket() as bucket, Store(bucket.url, bucket.environment) as store:
        check_contract(store)
        churn(store, 3)
        store.put("k", DATA)
        assert bucket.get("k") == DATA
        headers = bucket.requests[-1].headers
        assert "content-md5" in headers and headers["x-amz-content-sha256"] == "UNSIGNED-PAYLOAD", headers
        assert all(name in headers["authorization"] for name in headers if name.startswith("x-amz-"))


def test_s3_prefixes_do_not_see_each_other():
    with Bucket() as bucket:
        for prefix in ["tier", "tier2/", "tier-3/deep/er"]:
            with Store(f"s3://{bucket.name}/{prefix}", bucket.environment) as store:
                store.put("k", prefix.encode())
                assert store.keys() == ["k"] and store.get("k")[0] == prefix.encode()
        with Store(f"s3://{bucket.name}", bucket.environment) as store:
            assert store.keys() == ["tier-3/deep/er/k", "tier/k", "tier2/k"]


def test_s3_lists_more_keys_than_fit_a_page():
    with Bucket() as bucket, Store(bucket.url, bucket.environment) as store:
        keys = [f"p/{number:02}" for number in range(7)]
        for key in keys:
            bucket.put(key, b"x")

        def small_pages(request):
            target = request.target.replace("&prefix=", "&max-keys=3&prefix=")
            return bucket.forward(dataclasses.replace(request, target=target, headers=bucket.service.signed_headers("GET", target)))

        bucket.fault = small_pages
        assert store.keys("p/") == keys and len(bucket.requests) == 3


def page(keys, token=None):
    rows = "".join(f"<Contents><Key>tier/{key}</Key><Size>1</Size></Contents>" for key in keys)
    more = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{token}</NextContinuationToken>" if token else "<IsTruncated>false</IsTruncated>"
    return Response(body=f"<ListBucketResult>{more}<EncodingType>url</EncodingType>{rows}</ListBucketResult>".encode())


def test_s3_listings_survive_empty_pages_and_never_end_early():
    with Bucket() as bucket, Store(bucket.url, bucket.environment) as store:
        responses = [page(["a"], "1+/="), page([], "2"), SLOW_DOWN, CUT, page(["b+c%2B", "folder/"])]
        bucket.fault = lambda _: responses.pop(0)
        assert store.keys() == ["a", "b c+"]
        assert "continuation-token=1%2B%2F%3D&" in bucket.requests[1].target
        for response, word in [(Response(body=page(["a"]).body[:-5]), "well-formed"), (Response(body=b"<html/>"), "complete"),
                               (page([], "same"), "repeats"), (dataclasses.replace(error(500, "InternalError"), status=200), "InternalError")]:
            bucket.fault = lambda _: response
            with fails(TRY_AGAIN, word):
                store.list()


def test_s3_errors_say_what_to_do():
    with Bucket(create=False) as bucket:
        with Store(bucket.url, bucket.environment) as store:
            for call in (store.list, lambda: store.get("k")):
                with fails(REFUSED, "NoSuchBucket", "create the bucket"):
                    call()
            bucket.create()
            for response, status, word in [
                    (SLOW_DOWN, TRY_AGAIN, "request rate"), (error(500, "InternalError"), TRY_AGAIN, "HTTP 500"),
                    (error(400, "RequestTimeout"), TRY_AGAIN, "RequestTimeout"), (CUT, TRY_AGAIN, bucket.endpoint),
                    (error(200, "InternalError"), TRY_AGAIN, "InternalError"), (error(507, "XMinioStorageFull"), REFUSED, "is full"),
                    (error(403, "AccessDenied", "a\nb"), REFUSED, "(a?b); the credentials from the environment need"),
                    (error(301, "PermanentRedirect", **{"x-amz-bucket-region": "eu-west-1"}), REFUSED, 'region = "eu-west-1"'),
                    (error(307, "TemporaryRedirect", **{"x-amz-bucket-region": "us-east-1"}), TRY_AGAIN, "cannot follow"),
                    (error(400, "KMS.NotFoundException"), REFUSED, "KMS key"), (error(400, "KMS.ThrottlingException"), TRY_AGAIN, "rate"),
                    (error(403, "AccessDenied", "not authorized to perform: kms:Decrypt"), REFUSED, "need kms:GenerateDataKey"),
                    (error(403, "AccessDenied", "protected by object lock"), REFUSED, "Object Lock"), (Response(200), REFUSED, "ETag"),
                    (error(403, "InvalidTokenId"), REFUSED, "check the credentials"), (error(400, "Unheard"), REFUSED, "look up"),
                    (Response(404, b"no such page"), REFUSED, "an S3 service"), (Response(200, b"<html>Welcome</html>"), REFUSED, "ETag")]:
                bucket.fault = lambda _: response
                with fails(status, word):
                    store.put("k", b"x")
            bucket.fault = lambda request: bucket.forward(dataclasses.replace(request, body=b"y"))
            with fails(TRY_AGAIN, "BadDigest"):
                store.put("k", b"x")
            bucket.fault = None
        for name, code in [("AWS_SECRET_ACCESS_KEY", "SignatureDoesNotMatch"), ("AWS_ACCESS_KEY_ID", "InvalidAccessKeyId")]:
            with Store(bucket.url, bucket.environment | {name: "wrongvalue"}) as store:
                with fails(REFUSED, code, "check the credentials from the environment") as failure:
                    store.put("k", DATA)
                assert "wrongvalue" not in failure.message
        assert bucket.keys() == {}


def test_s3_downloads_an_object_whose_etag_is_not_its_md5():
    def store_as(data):
        def respond(request):
            if request.method != "PUT":
                return None
            bucket.put("k", data)
            return Response(headers={"etag": f'"{"5" * 32}"'})
        bucket.fault = respond

    with Bucket() as bucket, Store(bucket.url, bucket.environment) as store:
        for changed in (b"abd", b"abcd"):
            store_as(changed)
            with fails(TRY_AGAIN, "differs"):
                store.put("k", b"abc")
        store_as(b"abc")
        bucket.requests.clear()
        store.put("k", b"abc")
        store.put("k", b"abc")
        assert [request.method for request in bucket.requests] == ["PUT", "GET", "PUT"]


def test_s3_returns_no_bytes_but_the_requested_ones():
    with Bucket() as bucket, Store(bucket.url, bucket.environment) as store:
        store.put("k", DATA[:100])
        right = {"content-range": "bytes 10-19/100"}
        for response, status in [(Response(206, DATA[10:20], right, sent_bytes=5), TRY_AGAIN), (Response(206, DATA[10:15], right), TRY_AGAIN),
                                 (Response(206, DATA[:10], {"content-range": "bytes 0-9/100"}), TRY_AGAIN),
                                 (Response(206, DATA[10:15], {"content-range": "bytes 10-14/100"}), TRY_AGAIN),
                                 (Response(206, DATA[10:20]), TRY_AGAIN), (Response(200, DATA[:100]), REFUSED),
                                 (Response(404, b"not from S3"), REFUSED), (error(416, "InvalidRange"), TRY_AGAIN)]:
            bucket.fault = lambda request: response if request.method == "GET" else None
            with fails(status):
                store.get("k", 10, 10)
        bucket.fault = lambda _: Response(200, DATA[10:20], right)
        assert store.get("k", 10, 10) == (DATA[10:20], 100)
        bucket.fault = lambda _: Response(200, DATA)
        assert store.get("k", 0, 10) == (DATA[:10], len(DATA))


def test_s3_calls_end_at_their_deadline():
    with Bucket() as bucket, Store(bucket.url, bucket.environment) as store:
        bucket.fault = lambda _: bucket.delay(600) or CUT
        store.timeout = 0.2
        for call in (store.list, lambda: store.get("k"), lambda: store.remove("k"), lambda: store.put("k", b"x")):
            with fails(TRY_AGAIN, "timed out"):
                call()
        bucket.fault, store.timeout = lambda request: CUT if request.method == "PUT" else None, 60  # the put may arrive late
        assert store.list() == []


def test_s3_signs_with_the_time_of_the_store_after_a_skew_error():
    def an_hour_ahead(request):
        signed = request.headers["x-amz-date"]
        if signed < time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() + 3600 - 900)):
            return error(403, "RequestTimeTooSkewed", date=http_date(3600))
        return Response(headers={"etag": '"1"'})

    with Bucket() as bucket, Store(bucket.url, bucket.environment) as store:
        bucket.fault = an_hour_ahead
        store.put("k", b"x")
        store.put("l", b"x")
        assert len(bucket.requests) == 3
        assert len(store.warnings) == 1 and "s behind" in store.warnings[0], store.warnings


def test_s3_over_tls_verifies_the_certificate():
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=test",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key.pem", "-out", "ca.pem"], cwd=folder, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{folder}/ca.pem", f"{folder}/key.pem")
        with Bucket(tls=tls) as bucket:
            with Store(bucket.url, bucket.environment) as store, fails(REFUSED, "cannot verify", "ca.file"):
                store.list()
            with Store(bucket.url, bucket.environment, ca_file=f"{folder}/ca.pem") as store:
                store.put("k", DATA)
                assert store.get("k", 0, len(DATA))[0] == DATA


def test_s3_gives_only_records_the_storage_class():
    with Bucket() as bucket, Store(bucket.url, bucket.environment, storage_class="STANDARD_IA") as store:
        for key in "0.log", "0.meta", "manifest/1":
            store.put(key, b"x")
        assert [request.headers.get("x-amz-storage-class") for request in bucket.requests] == ["STANDARD_IA", None, None]


def test_s3_asks_for_encryption_in_every_put_and_in_no_other_request():
    mode, key = "x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id"
    with Bucket() as bucket:
        bucket.fault = lambda request: error(403, "AccessDenied") if (request.method == "PUT") != (mode in request.headers) else None
        with Store(bucket.url, bucket.environment) as store, fails(REFUSED, "server.side.encryption"):
            store.put("k", b"x")
        for settings in {"server_side_encryption": "AES256"}, {"server_side_encryption": "aws:kms", "kms_key_id": "alias/mq"}:
            with Store(bucket.url, bucket.environment, **settings) as store:
                store.put("k", b"x")
                headers = bucket.requests[-1].headers
                assert (headers[mode], headers.get(key)) == (settings["server_side_encryption"], settings.get("kms_key_id"))
                assert store.get("k") == (b"x", 1) and store.keys() == ["k"]
                store.remove("k")


def test_s3_follows_a_temporary_redirect_with_a_new_signature():
    def redirect(request):
        return error(307, "TemporaryRedirect", location=bucket.endpoint + request.target)

    with Bucket() as bucket, Server(redirect) as front, Store(bucket.url, bucket.environment, endpoint=front.endpoint) as store:
        check_contract(store)
        bucket.fault = redirect
        with fails(TRY_AGAIN, "cannot follow"):
            store.put("k", b"x")


def test_s3_warns_once_of_a_bucket_with_versioning():
    with Bucket() as bucket, Store(bucket.url, bucket.environment) as store:
        bucket.service.send("PUT", f"/{bucket.name}", {"versioning": ""}, b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        check_contract(store)
        assert len(store.warnings) == 1 and "noncurrent versions" in store.warnings[0], store.warnings
