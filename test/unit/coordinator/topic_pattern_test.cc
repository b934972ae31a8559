#include "coordinator/topic_pattern.h"

#include <doctest/doctest.h>

namespace mq::coordinator {
namespace {

TEST_CASE("TopicPattern: whole names, RE2's syntax") {
  auto pattern = TopicPattern::compile("orders\\..*|pay(ments)?");
  REQUIRE(pattern);
  CHECK(pattern->matches("orders.eu"));
  CHECK(pattern->matches("pay"));
  CHECK(pattern->matches("payments"));
  CHECK(!pattern->matches("my-payments"));
  CHECK(!pattern->matches("orders"));
  CHECK(TopicPattern::compile("").value().matches(""));
}

TEST_CASE("TopicPattern: what is wrong with an expression is said") {
  for (const char* bad : {"(", "[a-", "a**", "(?=x)", "\\1"}) {
    CAPTURE(bad);
    auto pattern = TopicPattern::compile(bad);
    REQUIRE(!pattern);
    CHECK(pattern.failure().error == Error::invalidRegularExpression);
    CHECK(pattern.failure().message.find(bad) != std::string::npos);
  }
  CHECK(!TopicPattern::compile(std::string(32768, 'a')));
  for (const char* costly : {"a{2}", "\\pL", "(?i)a"}) {
    CHECK(TopicPattern::compile(costly));
    CHECK(!TopicPattern::compile(std::string(4096, 'a') + costly));
  }
  CHECK(TopicPattern::compile(std::string(4096, 'a') + "|(?:b\\.[0-9]+)"));
  CHECK(!TopicPattern::compile("((a{1,100}){1,100}){1,100}"));  // small to write, huge to compile
}

TEST_CASE("TopicPattern: a slow expression is compiled once, and never by the quick way") {
  std::string classes = "(?i)", optional, counts;
  for (int i = 0; i < 5; ++i) counts += "a{0,1000}";
  for (int i = 0; i < 40; ++i) classes += "|\\pL";
  for (int i = 0; i < 2100; ++i) optional += "a?";
  for (const std::string& slow : {classes, optional, classes + "(", counts, std::string("(?:a?b?){1000}")}) {
    CHECK(!TopicPattern::compileIfQuick(slow));
    const bool isValid = TopicPattern::compile(slow).has_value();
    CHECK(TopicPattern::compileIfQuick(slow).value().has_value() == isValid);
  }
  CHECK(TopicPattern::compileIfQuick("(?i)" + std::string(200, 'a') + "-[0-9]{4}"));
}

TEST_CASE("TopicPattern: no expression takes long") {
  auto pattern = TopicPattern::compile("(a*)*b");
  REQUIRE(pattern);
  CHECK(!pattern->matches(std::string(249, 'a')));  // others need 2^249 steps
}

}  // namespace
}  // namespace mq::coordinator
