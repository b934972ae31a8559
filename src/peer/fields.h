// Copies structs to and from Cap'n Proto messages. One list of a struct's members serves both directions:
//
//   MQ_MEMBERS(Address, host, port)
//
// A struct whose members need a range or another name has a function:
//
//   void members(Fields& field, AlterPartitionsRequest& request) {
//     field("broker", request.broker, {.min = 0});
//     MQ_FIELDS(request, brokerEpoch, partitions);
//   }
//
// A list may change its struct only if field.isReading(). The order of its rows decides the layout of the bytes.
// Both directions throw kj::Exception if the schema has a field without a row, or a list has over a million items.
// Only for this folder: includes Cap'n Proto.
#pragma once
#include <capnp/dynamic.h>
#include <kj/function.h>

#include <map>
#include <optional>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "base/error.h"
#include "base/types.h"

namespace mq::peer {

class Fields;

// The place of one value in a message: a field of a struct, or an item of a list.
class Slot {
 public:
  explicit Slot(const capnp::DynamicValue::Reader& value) : value_(value) {}
  Slot(capnp::DynamicStruct::Builder& owner, capnp::StructSchema::Field field) : owner_(&owner), field_(field) {}
  Slot(capnp::DynamicList::Builder& list, unsigned index) : list_(&list), index_(index) {}

  void copy(std::string& text);  // Text or Data
  void copy(Buffer& bytes);
  void copy(Uuid& id);
  template <class T>
  void copy(T& value);  // a number, an enumerator, Void, or a struct with members()

  template <class T, class Tag>
  void copy(Id<T, Tag>& id) {
    T number = id.value();
    copy(number);
    if (isReading()) id = Id<T, Tag>(number);
  }
  template <class T>
  void copy(std::vector<T>& items) {
    copyList(items.size(), [&](Slot item, unsigned i) { item.copy(isReading() ? items.emplace_back() : items[i]); });
  }
  template <class Key, class Value, class Less>
  void copy(std::map<Key, Value, Less>& map) {
    std::vector<std::pair<Key, Value>> pairs(map.begin(), map.end());
    copy(pairs);
    if (isReading()) map.insert(pairs.rbegin(), pairs.rend());  // the last value of a key counts
  }

  void copyList(size_t writtenSize, kj::FunctionParam<void(Slot, unsigned)> copyItem);
  Fields fields();  // of a struct or a group

 private:
  bool isReading() const { return owner_ == nullptr && list_ == nullptr; }
  void set(const capnp::DynamicValue::Reader& value);

  capnp::DynamicValue::Reader value_;
  capnp::DynamicStruct::Builder* owner_ = nullptr;
  capnp::StructSchema::Field field_;
  capnp::DynamicList::Builder* list_ = nullptr;
  unsigned index_ = 0;
};

// One struct of a message that is being read or written.
class Fields {
 public:
  struct Range {
    int64_t min = INT64_MIN, max = INT64_MAX;
  };

  explicit Fields(capnp::DynamicStruct::Reader from) : from_(from), isReading_(true) {}
  explicit Fields(capnp::DynamicStruct::Builder into) : from_(into.asReader()), into_(into) {}
  bool isReading() const { return isReading_; }

  // Not inlined, so that a row compiles to one call.
  template <class T>
  [[gnu::noinline]] void operator()(const char* name, T& value) {
    slot(name).copy(value);
  }
  template <class T>
  void operator()(const char* name, std::optional<T>& value) {
    if (isPresent(name, value.has_value())) (*this)(name, value ? *value : value.emplace());
  }
  // Only the reader checks the range.
  template <class T>
  void operator()(const char* name, T& value, Range range) {
    (*this)(name, value);
    if constexpr (std::is_class_v<T>)
      checkRange(name, value.value(), range);
    else
      checkRange(name, static_cast<int64_t>(value), range);
  }
  // A member of a union.
  template <class T, class Variant>
  void choice(const char* name, Variant& variant) {
    if (isChosen(name, std::holds_alternative<T>(variant))) (*this)(name, chosen<T>(variant));
  }
  template <class T, class Variant>
  T& chosen(Variant& variant) const {
    return isReading_ ? variant.template emplace<T>() : std::get<T>(variant);
  }

  // The reader looks at the message: whether the pointer is set, or the union has that member. The writer returns
  // `isWritten`.
  bool isPresent(const char* name, bool isWritten);
  bool isChosen(const char* name, bool isWritten);
  void skip(const char* name) { find(name); }
  Slot slot(const char* name);
  void checkComplete() const;  // after the last row

  // For a struct that has a hand-written codec.
  capnp::DynamicStruct::Reader reader() const { return from_; }
  capnp::DynamicStruct::Builder builder() { return into_; }

 private:
  capnp::StructSchema::Field find(kj::StringPtr name);
  void checkRange(const char* name, int64_t value, Range range) const;

  capnp::DynamicStruct::Reader from_;
  capnp::DynamicStruct::Builder into_;
  capnp::StructSchema::FieldList schema_ = from_.getSchema().getFields();
  bool isReading_ = false;
  bool hasUnion_ = false, hasChosen_ = false;
  uint64_t found_ = 0;  // one bit for each field of the schema
};

template <class T>
void copyFields(Fields fields, T& value) {
  members(fields, value);
  fields.checkComplete();
}

template <class T>
void Slot::copy(T& value) {
  if constexpr (std::is_arithmetic_v<T>) {
    if (!isReading()) return set(value);
    value = value_.as<T>();
  } else if constexpr (std::is_enum_v<T>) {
    if (!isReading()) return set(std::to_underlying(value));
    value = static_cast<T>(value_.as<std::underlying_type_t<T>>());
  } else if constexpr (std::is_empty_v<T>) {
    if (!isReading()) set(capnp::VOID);
  } else {
    copyFields(fields(), value);
  }
}

template <class T>
void writeFields(capnp::DynamicStruct::Builder into, const T& value) {
  copyFields(Fields(into), const_cast<T&>(value));
}

template <class T>
T readFields(capnp::DynamicStruct::Reader from) {
  T value;
  copyFields(Fields(from), value);
  return value;
}

}  // namespace mq::peer

// The rows of up to 16 members that have the names of their fields.
#define MQ_FIELDS(object, ...) MQ_RESCAN(MQ_RESCAN(MQ_ROWS(object, __VA_ARGS__)))
#define MQ_MEMBERS(Type, ...) \
  void members(Fields& field, std::type_identity_t<Type>& object) { MQ_FIELDS(object, __VA_ARGS__); }

// A macro cannot call itself. So MQ_ROWS leaves the call for the next member behind, and each rescan expands one.
#define MQ_ROWS(object, name, ...) \
  field(#name, (object).name) __VA_OPT__(, MQ_ROWS_LATER MQ_NO_ARGUMENTS(object, __VA_ARGS__))
#define MQ_ROWS_LATER() MQ_ROWS
#define MQ_NO_ARGUMENTS ()
#define MQ_RESCAN(...) MQ_SAME(MQ_SAME(MQ_SAME(MQ_SAME(MQ_SAME(MQ_SAME(MQ_SAME(__VA_ARGS__)))))))
#define MQ_SAME(...) __VA_ARGS__
