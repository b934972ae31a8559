#include "remains.h"

namespace mq::sim {
namespace {

struct TagSearch {
  const Tags& tags;
  std::vector<std::string> places = {};

  void lookAt(std::string_view bytes, const std::string& place) {
    constexpr size_t kTagBytesMax = 100;
    for (size_t at = bytes.find('<'); at != std::string_view::npos; at = bytes.find('<', at + 1)) {
      const std::string_view rest = bytes.substr(at, kTagBytesMax), tag = rest.substr(0, rest.find('>') + 1);
      if (tags.contains(tag)) return places.push_back(fmt::format("{} has {}", place, tag));
    }
  }

  void walk(FileSystem& files, const std::string& folder, NodeId node) {
    for (const DirectoryEntry& entry : files.list(folder.empty() ? "/" : folder)) {
      const std::string path = fmt::format("{}/{}", folder, entry.name);
      if (entry.isDirectory)
        walk(files, path, node);
      else
        lookAt(files.readFile(path, entry.size), fmt::format("{} of node {}", path, node));
    }
  }
};

void deleteAll(FileSystem& files, const std::string& path) {
  if (path.ends_with(".cut")) return files.remove(path);
  for (const DirectoryEntry& entry : files.list(path)) {
    const std::string inner = fmt::format("{}/{}", path, entry.name);
    entry.isDirectory ? deleteAll(files, inner) : files.remove(inner);
  }
  files.removeDirectory(path);
}

}  // namespace

std::vector<std::string> placesWith(const Tags& tags, Fleet& fleet, const SimStore& store) {
  TagSearch search{tags};
  for (const auto& broker : fleet.brokers)
    search.walk(*broker->node.disk().mount(std::make_shared<bool>(false), 0), "", broker->id());
  for (const auto& [key, object] : store.objects()) search.lookAt(asText(Bytes(object.bytes)), "the object " + key);
  return std::move(search.places);
}

void deleteNamedFiles(std::string_view refusal, Fleet& fleet) {
  for (const auto& broker : fleet.brokers) {
    const std::string advice = fmt::format(" on broker {} stays until you delete", broker->id());
    const auto files = broker->node.disk().mount(std::make_shared<bool>(false), 0);
    for (size_t end = refusal.find(advice); end != std::string_view::npos; end = refusal.find(advice, end + 1)) {
      const size_t begin = refusal.rfind(' ', end - 1) + 1;
      const std::string path(refusal.substr(begin, end - begin));
      deleteAll(*files, path);
      files->syncDirectory(path.substr(0, path.rfind('/')));
      ++fleet.marks["erased-by-hand"];
    }
  }
}

}  // namespace mq::sim
