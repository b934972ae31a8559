#include "planner/author.h"

#include "metadata/record.h"

namespace mq::planner {
namespace {

constexpr uint32_t kAuthorTag = 1001;

}  // namespace

void addAuthor(metadata::Record& record, const Author& author) {
  if (author.principal.empty()) return;
  auto* tags = std::visit([](auto& kind) { return &kind.unknownTags; }, static_cast<metadata::AnyRecord&>(record));
  std::vector<wire::UnknownTag> all(tags->list().begin(), tags->list().end());
  const std::string text = author.address + '\0' + author.principal;
  Buffer value;
  ByteWriter(value).bytes(asBytes(text));
  all.push_back({kAuthorTag, std::move(value)});
  tags->assign(std::move(all));
}

Author authorOf(std::span<const metadata::Record> entry) {
  if (entry.empty()) return {};
  const auto tags = std::visit([](const auto& kind) { return kind.unknownTags.list(); },
                               static_cast<const metadata::AnyRecord&>(entry.front()));
  for (const wire::UnknownTag& field : tags) {
    const std::string_view text = asText(field.value);
    const size_t zero = text.find('\0');
    if (field.tag == kAuthorTag && zero != std::string_view::npos)
      return {std::string(text.substr(zero + 1)), std::string(text.substr(0, zero))};
  }
  return {};
}

}  // namespace mq::planner
