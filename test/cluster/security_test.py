"""Logins and missing rights (B05). A proxy answers as Apache Kafka 4.4 does.

    security_test.py HOST:PORT    the same against a new Kafka with SASL/PLAIN and ACLs: admin is a super user, guest may describe
                                  the topic sealed and nothing else, and both have the password below
"""
import re
import sys

from support.login_proxy import PASSWORD, PLAIN, guarded
from support.node import Node
from support.shell import Shell, Terminal

WORKING = ["produce sealed <<< x", "produce sealed --txn a <<< x", "consume sealed -e", "consume sealed -e -X fetch.min.bytes=1",
           "consume sealed -e -g a", "consume sealed -e -g b --protocol consumer", "topic tail sealed", "topic count sealed",
           "topic verify sealed", "topic clone sealed copy", "group describe a", "txn describe a", "broker describe 1", "broker disks", "cluster quorum",
           "reassign status", "leader balance", "doctor", "bench consume sealed"]


def check_logins(sh, address):
    for words in [*WORKING, "topic list", "cluster health -e"]:
        sh(f"mq {words} --profile admin")
        assert "wrong" not in sh.refuses(f"mq {words} --profile admin -X sasl.password=wrong", 4, "SASL_AUTHENTICATION_FAILED 58")
        sh.refuses(f"mq {words} -b {address}", 4, "requires a login (SASL PLAIN)")
    typed = f"-b {address} {PLAIN} -X sasl.username=admin"
    assert sh(f"MQ_PASSWORD={PASSWORD} mq topic count sealed {typed}") == "2\n"
    asked = Terminal(sh, f"seq 3 | mq produce sealed {typed}")
    assert asked.shows("password of admin: ")
    asked.type(PASSWORD + "\n")
    assert asked.end() == 0 and "acknowledged 3" in asked.text and PASSWORD not in asked.text
    bundle = sh(f"mq debug bundle {typed} -X sasl.password={PASSWORD} -o - | tar xzO")
    assert "sealed" in bundle and ": exit 4:" not in bundle and PASSWORD not in bundle
    sh.refuses("mq produce sealed --profile admin -X sasl.mechanism=SCRAM-SHA-256 <<< x", 4, "it supports only PLAIN")
    assert "sealed" in sh(f"mq kcat -L {typed} -X sasl.password={PASSWORD}")
    assert "Invalid username or password" in sh.run(f"mq kcat -P -t sealed {typed} -X sasl.password=wrong <<< x", 1)[1]


def check_rights(sh):
    sh.environment["MQ_PROFILE"] = "guest"
    summary = sh.refuses("seq 1000 | mq produce sealed", 4, "AUTHORIZATION_FAILED")
    assert re.match(r"read (\d+), acknowledged 0, failed \1; first error: ", summary), summary
    for words in "produce", "produce --create", "consume", "topic describe", "topic offsets", "topic empty -y", "topic delete -y", "leader elect":
        sh.refuses(f"mq {words} hidden", 4, "TOPIC_AUTHORIZATION_FAILED 29")
    for words in [*WORKING, "leader hot", "bench produce sealed", "bench e2e sealed", "config list -t sealed", "topic diff sealed sealed --no-records",
                  "cluster balance -y"]:
        said = sh.run(f"mq {words.replace('copy', 'other')}", 4)[1]
        assert said.count("\n") == 1 and "_AUTHORIZATION_FAILED" in said, (words, said)
    assert sh("mq topic count sealed --profile admin") == "5\n"


def check(address):
    with Shell() as sh:
        for user in "admin", "guest":
            sh(f"mq profile add {user} -b {address} {PLAIN} -X sasl.username={user} -X sasl.password={PASSWORD} && mq profile check {user}")
        sh("mq topic create sealed hidden -p 1 --profile admin")
        check_logins(sh, address)
        check_rights(sh)


def test_logins_and_rights():
    with guarded() as address:
        check(address)


def test_credentials_are_never_ignored():
    with Node() as node, Shell(node.address) as sh:
        user = "-X sasl.username=u -X sasl.password=p"
        sh("mq topic create t")
        for words in "topic list", "topic count t", "cluster health -e", "consume t -e", "consume t -e -g g", "produce t --create":
            for flags in (user, "-X ssl.key.password=p", "-X security.protocol=SSL -X ssl.key.location=/dev/null", PLAIN, f"{PLAIN} -X sasl.username=u",
                          f"-X security.protocol=sasl_plaintext {user}"):
                sh.refuses(f"mq {words} {flags}", 2, "nothing was sent")
            sh.refuses(f"mq {words} {PLAIN} {user}", 4, "does not support SASL")


if __name__ == "__main__":
    check(sys.argv[1])
