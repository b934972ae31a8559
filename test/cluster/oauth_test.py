"""Logins with OAUTHBEARER tokens, verified against a JWKS."""
import concurrent.futures
import contextlib
import hmac
import http.client
import time

from support.health import by_name, health, with_http
from support.logins import ADMIN, SASL_AUTHENTICATION_FAILED, Issuer, SaslNode, encoded, openssl, property_flags
from support.plugins import compiled
from support.shell import Shell
from support.wire import eventually


def refusal(node, token, **options):
    """The broker's message; empty if it accepts the token."""
    with node.client() as client:
        code = client.bearer(token, **options)
        assert (code, client.is_served()) in [(0, True), (SASL_AUTHENTICATION_FAILED, False)]
        return client.message


def test_cve_class_jwt_not_verified_every_flaw_of_a_token_is_named_on_both_sides():
    with Issuer() as issuer, Issuer(start=False) as stranger, SaslNode(issuer.settings()) as node:
        assert not refusal(node, issuer.token()) and not refusal(node, issuer.token("ec", aud="mq"), act_as="alice")
        assert not refusal(node, issuer.token(headers={"alg": "PS384"}))
        assert not refusal(node, issuer.token(exp=time.time() - 5, nbf=time.time() + 5))  # within the clock skew

        head, _, signature = issuer.token().split(".")
        confused = f"{encoded({'alg': 'HS256', 'kid': 'rsa'})}.{encoded(issuer.claims())}"
        public = openssl("pkey", "-in", f"{issuer.directory.name}/rsa", "-pubout")
        for token, cause in [
            (f"{encoded({'alg': 'none'})}.{encoded(issuer.claims())}.", "(alg) 'none' is not allowed"),
            (f"{confused}.{encoded(hmac.digest(public, confused.encode(), 'sha256'))}", "(alg) 'HS256' is not allowed"),
            (f"{head}.{encoded(issuer.claims(sub='admin'))}.{signature}", "signature is not valid"),
            (f"{head}.{encoded(issuer.claims())}.", "token"),
            (f"{encoded({'alg': 'ES256'})}.{encoded(issuer.claims())}.{encoded(bytes(64))}", "signature is not valid"),
            (issuer.token("ec") + "A", "signature is not valid"),
            (stranger.token(headers={"jwk": stranger.keys["rsa"]}), "signature is not valid"),
            (issuer.token(headers={"kid": "ec"}), "no RS256 key"),
            (issuer.token(headers={"crit": ["x"]}), "(crit)"),
            (issuer.token(exp=time.time() - 60), "expired"),
            (issuer.token(exp=None), "(exp)"),
            (issuer.token(nbf=time.time() + 600), "(nbf)"),
            (issuer.token(iss="https://other.example"), "(iss)"),
            (issuer.token(aud="other"), "(aud)"),
            (issuer.token(sub="ANONYMOUS"), "not a valid user name"),
            ("opaque", "not a signed JWT"),
        ]:
            assert cause in refusal(node, token), (cause, refusal(node, token))
            assert cause in node.whole_log() and token not in node.whole_log(), cause
            time.sleep(0.25)  # the audit trail limits its lines per second
        assert "cannot act as 'admin'" in refusal(node, issuer.token(), act_as="admin")


def test_keys_and_tokens_in_the_shapes_of_common_providers():
    with Issuer() as issuer:
        rsa = issuer.keys["rsa"]
        rsa |= {"n": rsa["n"].replace("-", "+").replace("_", "/") + "==", "x5c": ["MIIB"], "issuer": "https://issuer.example"}
        issuer.keys |= {"enc": {**rsa, "kid": "enc", "use": "enc", "alg": "RSA-OAEP"}, "edwards": {"kty": "OKP", "kid": "edwards"}}
        waived = {"jwks.endpoint.url": issuer.url + "/moved", "allow.unverified.audience": "true", "allow.unverified.issuer": "true"}
        with SaslNode(issuer.settings(**waived)) as node:
            for provider, token in {
                "Keycloak": issuer.token(aud=["account", "mq"], nbf=0, typ="Bearer", realm_access={"roles": ["a"]}),
                "Entra": issuer.token(headers={"typ": "JWT", "x5t": "rsa"}, aud="mq", groups=["0" * 36] * 200),
                "Kubernetes": issuer.token(sub="system:serviceaccount:shop:app", **{"kubernetes.io": {"namespace": "shop"}}),
            }.items():
                assert not refusal(node, token), provider
            # An expected value is checked in spite of the waiver.
            assert "(aud)" in refusal(node, issuer.token(aud=None)) and "(iss)" in refusal(node, issuer.token(iss="other"))
            assert "'edwards' is neither RSA nor ECDSA" in node.whole_log() and "'enc'" not in node.whole_log()
        with SaslNode(issuer.settings(**waived, **{"expected.audience": "", "sub.claim.name": "client_id"})) as node:
            assert not refusal(node, issuer.token(aud=None, client_id="app", token_use="access")), "Cognito"


def test_a_login_lifetime_for_one_mechanism():
    with SaslNode({"connections.max.reauth.ms": 900_000, "listener.name.client.scram-sha-512.connections.max.reauth.ms": 600_000}) as node:
        for mechanism, lifetime_ms in ("SCRAM-SHA-256", 900_000), ("SCRAM-SHA-512", 600_000):
            with node.client(*ADMIN, mechanism) as client:
                assert client.lifetime_ms == lifetime_ms


def test_the_connection_of_an_expired_token_closes_at_its_next_request():
    with Issuer() as issuer, SaslNode(issuer.settings()) as node, node.client() as stays, node.client() as renews:
        expiry = time.time() + 3
        token = issuer.token(exp=expiry)
        for client in (stays, renews):
            assert client.bearer(token) == 0 and 0 < client.lifetime_ms <= 3000 and client.is_served()
        time.sleep(max(expiry + 0.2 - time.time(), 0))
        assert not stays.is_served()
        assert renews.bearer(issuer.token()) == 0 and renews.is_served()
        assert renews.bearer(issuer.token(sub="bob")) == SASL_AUTHENTICATION_FAILED and not renews.is_served()


def test_a_node_without_keys_gives_no_verdict_and_is_not_ready():
    with Issuer(start=False) as issuer, with_http(1, SaslNode({**issuer.settings(), "http.api.enable": "true"}, start=False)).start() as node:
        def status(path):
            with contextlib.closing(http.client.HTTPConnection(node.http, timeout=30)) as connection:
                connection.request("GET", path, headers={"Authorization": "Bearer " + issuer.token()})
                return connection.getresponse().status

        with node.client() as client:
            assert client.bearer(issuer.token()) is None
        assert f"cannot fetch the JWKS from {issuer.url}" in node.whole_log()
        assert (status("/readyz"), status("/session")) == (503, 503)
        assert issuer.url in by_name(health(node)["conditions"])["jwks-missing"][0]
        issuer.start()
        assert eventually(lambda: status("/readyz") == 200, 30, 0.2)
        assert not refusal(node, issuer.token()) and health(node)["healthy"]


def test_a_command_repeats_a_login_that_the_broker_could_not_check():
    with Issuer(start=False) as issuer, SaslNode(issuer.settings()) as node, Shell(node.address) as sh:
        command = f"MQ_TOKEN={issuer.token()} mq topic list -X security.protocol=sasl_plaintext -X sasl.mechanism=OAUTHBEARER"
        patient = sh.start(f"{command} --request-timeout 60s")
        assert sh.refuses(f"{command} --request-timeout 3s", 1).endswith("could not check the login; its log has the cause\n")
        issuer.start()
        assert patient.wait(90) == 0, patient.stderr.read()


def test_an_unknown_key_is_refused_only_by_a_later_fetch_which_logins_share():
    with Issuer() as issuer, SaslNode(issuer.settings()) as node:
        assert not refusal(node, issuer.token()) and issuer.fetches == 1
        began = time.monotonic()
        for name in "new", "newer":
            issuer.add_key(name, "ES256")
            assert not refusal(node, issuer.token(name))
        unknown = [issuer.token("ec", headers={"kid": str(number)}) for number in range(10)]
        with concurrent.futures.ThreadPoolExecutor(len(unknown)) as pool:
            assert all("no ES256 key" in message for message in pool.map(lambda token: refusal(node, token), unknown))
        assert issuer.fetches <= 2 + (time.monotonic() - began) // 5


# A look-up takes as long as with two dead name servers.
SLOW_RESOLVER = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>
int getaddrinfo(const char* host, const char* port, const struct addrinfo* hints, struct addrinfo** list) {
  __typeof__(&getaddrinfo) next = dlsym(RTLD_NEXT, "getaddrinfo");
  if (host == NULL || strcmp(host, "issuer.invalid") != 0) return next(host, port, hints, list);
  sleep(11);
  return next("127.0.0.1", port, hints, list);
}
"""


def test_keys_and_tokens_arrive_behind_a_slow_resolver():
    with Issuer() as issuer, SaslNode(start=False) as node:
        url = f"http://issuer.invalid:{issuer.port}"
        node.settings.update(issuer.settings(**{"jwks.endpoint.url": url + "/jwks"}))
        node.environment |= {"LD_PRELOAD": str(compiled(SLOW_RESOLVER)), "no_proxy": "*"}
        login = {"security.protocol": "sasl_plaintext", "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.client.id": "app",
                 "sasl.oauthbearer.client.secret": "app-secret", "sasl.oauthbearer.token.endpoint.url": url + "/token"}
        node.start().mq("topic", "list", login=property_flags(login))
        assert "jwks-failed" not in node.whole_log()


def test_a_jwks_file_is_read_again_and_garbage_keeps_the_old_keys():
    with Issuer(start=False) as issuer, SaslNode(start=False) as node:
        path = node.base / "jwks.json"
        path.write_text(issuer.jwks(), "utf-8-sig")  # with a byte order mark
        node.settings.update(issuer.settings(**{"jwks.endpoint.url": f"file://{path}", "jwks.endpoint.refresh.ms": 1000}))
        node.start()
        token = issuer.token()
        assert not refusal(node, token)
        path.write_text("{")
        assert eventually(lambda: "the previous keys stay in use" in node.whole_log(), 30) and not refusal(node, token)
        del issuer.keys["rsa"]
        path.write_text(issuer.jwks())
        assert eventually(lambda: "no RS256 key" in refusal(node, token), 30, 0.2)


def test_commands_take_a_token_from_a_file_a_variable_or_an_endpoint():
    def login(**properties):
        return property_flags({"security.protocol": "sasl_plaintext", "sasl.mechanism": "OAUTHBEARER",
                               **{"sasl.oauthbearer." + key.replace("_", "."): value for key, value in properties.items()}})

    with Issuer() as issuer, SaslNode(issuer.settings()) as node:
        path = node.base / "token"
        path.write_text(issuer.token() + "\n")
        endpoint = {"token_endpoint_url": issuer.url + "/token", "client_id": "app"}
        node.mq("topic", "create", "t", login=login(token_file=path))
        node.mq("produce", "t", input="one\n", login=login(**endpoint, client_secret="app-secret"))
        assert node.mq("kcat", "-C", "-b", node.address, "-t", "t", "-e", login=login(token_file=path)).stdout == "one\n"

        for properties, code, cause in [({}, 2, "the token is missing"), ({**endpoint, "client_secret": "x"}, 4, "status 401"),
                                        ({"token": issuer.token(aud="other")}, 4, "(aud)"), (endpoint, 2, "client.secret")]:
            result = node.mq("topic", "list", login=login(**properties), check=False)
            assert result.returncode == code and cause in result.stderr, result.stderr

        config = node.base / "client.properties"
        config.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url={issuer.url}/token\n"
                          "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
                          'clientId="app" clientSecret="app-secret" extension_logicalCluster="a";\n')
        node.mq("kcat", "-L", "-b", node.address, login=["-F", str(config)])
        node.mq("topic", "list", login=["--command-config", str(config)])

        node.environment["MQ_TOKEN"] = issuer.token("ec")
        node.mq("produce", "t", input="two\n", login=login())
        assert node.mq("consume", "t", "-e", login=login()).stdout == "one\ntwo\n"
