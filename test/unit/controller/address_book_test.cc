#include "quorum/address_book.h"

#include <doctest/doctest.h>

#include "quorum/quorum.h"

namespace mq::quorum {
namespace {

const Address kListed{"listed", 1}, kSaid{"said", 1}, kHeard{"heard", 1}, kMoved{"moved", 1};

// The next image, in which these are the observers, and the book follows.
void observe(AddressBook& book, metadata::ImageRef& image, std::vector<int> observers,
             std::vector<metadata::Record> records = {}) {
  raft::Membership members{{{{NodeId(1), {}}, true}}};
  for (int node : observers) members.members.push_back({{NodeId(node), {}}, false});
  records.push_back(clusterRecord(Uuid::fromHalves(1, 1), members));
  const metadata::Applied next = metadata::apply(image, records, image->offset() + 1, 1);
  book.follow(*image, *next.image, *next.delta);
  image = next.image;
}

}  // namespace

TEST_CASE("AddressBook: a better source wins whenever it speaks, and among equals the later one") {
  AddressBook book(NodeId(1), {{1, kListed}, {2, kListed}});
  CHECK(book.takeChanged());
  book.said(NodeId(1), kSaid);
  book.said(NodeId(2), {"0.0.0.0", 1});
  book.said(NodeId(3), {});
  CHECK_FALSE(book.takeChanged());
  CHECK(book.all() == std::map<NodeId, Address>{{NodeId(2), kListed}});

  auto at = [&] { return book.all().at(NodeId(3)); };
  book.heard(NodeId(3), kMoved);
  book.heard(NodeId(3), kHeard);
  CHECK(at() == kHeard);
  book.said(NodeId(3), kSaid);
  book.heard(NodeId(3), kHeard);
  CHECK(at() == kSaid);
  book.said(NodeId(3), kMoved);
  CHECK(at() == kMoved);
  CHECK(book.takeChanged());
}

TEST_CASE("AddressBook: a broker that moves without a greeting is found by its registration") {
  for (const int32_t voter : {1, 2, 3}) {
    AddressBook book(NodeId(1), {{2, kListed}});
    book.setVoters({NodeId(voter)});
    book.said(NodeId(3), kSaid);
    metadata::ImageRef image = metadata::emptyImage();
    metadata::Broker broker;
    broker.id = NodeId(3);
    broker.peer = kMoved;
    observe(book, image, {2, 3}, {metadata::recordOf(broker)});
    CHECK(book.all().at(NodeId(3)) == (voter == 2 ? kMoved : kSaid));
  }
}

TEST_CASE("AddressBook: a greeting replaces a known address only once one of the two nodes votes") {
  for (const int32_t voter : {1, 3}) {
    AddressBook book(NodeId(1), {{2, kListed}});
    book.setVoters({NodeId(2)});
    book.heard(NodeId(3), kMoved);
    book.greeted(NodeId(3), kSaid);
    book.setVoters({NodeId(2), NodeId(4)});
    CHECK(book.all().at(NodeId(3)) == kMoved);
    book.setVoters({NodeId(2), NodeId(voter)});
    CHECK(book.all().at(NodeId(3)) == kSaid);
  }
}

TEST_CASE("AddressBook: who leaves the quorum is forgotten, unless listed; who is about to join is not") {
  AddressBook book(NodeId(1), {{2, kListed}});
  metadata::ImageRef image = metadata::emptyImage();
  metadata::Broker broker;
  broker.id = NodeId(3);
  broker.peer = kHeard;
  observe(book, image, {2, 3}, {metadata::recordOf(broker)});
  CHECK(book.all().at(NodeId(3)) == kHeard);
  book.said(NodeId(4), kSaid);
  observe(book, image, {});
  CHECK(book.all() == std::map<NodeId, Address>{{NodeId(2), kListed}, {NodeId(4), kSaid}});
}

}  // namespace mq::quorum
