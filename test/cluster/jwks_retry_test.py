"""A token with an unknown key gets its verdict although a fetch of the JWKS takes longer than a login may."""
import threading

from support.logins import SASL_AUTHENTICATION_FAILED, Issuer, SaslNode


def test_a_fetch_that_outlasts_a_login_decides_its_retry_but_no_later_login():
    with Issuer() as issuer, SaslNode(issuer.settings()) as node:
        def log_in(token):
            with node.client() as client:
                return client.bearer(token)

        assert log_in(issuer.token()) == 0
        jwks, fetches = issuer.jwks, threading.Semaphore(0)
        issuer.jwks = lambda: jwks() if fetches.acquire(timeout=30) else ""
        unknown = issuer.token("ec", headers={"kid": "new"})
        assert log_in(unknown) is None
        fetches.release()
        assert log_in(unknown) == SASL_AUTHENTICATION_FAILED
        issuer.add_key("new", "ES256")
        fetches.release()
        assert log_in(issuer.token("new")) == 0
