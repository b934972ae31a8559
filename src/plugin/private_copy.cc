#include "plugin/private_copy.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <kj/io.h>

#include "plugin/elf_note.h"

namespace mq::plugin {
namespace {

using ElfSegment = ElfW(Phdr);

// glibc passes the program's arguments to every constructor, and the runtimes of Go and Rust rely on that.
int programArgumentCount = 0;
char** programArguments = nullptr;
[[gnu::constructor]] void keepProgramArguments(int count, char** arguments) {
  programArgumentCount = count;
  programArguments = arguments;
}

struct ConstructorTable {
  uint64_t address = 0, bytes = 0;

#ifdef __clang__
  [[clang::no_sanitize("function")]]
#endif
  void run(const link_map& library) const {
    using Constructor = void (*)(int, char**, char**);
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the dynamic linker gives the library's address as a number
    const auto* table = reinterpret_cast<const Constructor*>(library.l_addr + address);
    for (size_t i = 0; i < bytes / sizeof(Constructor); ++i) table[i](programArgumentCount, programArguments, environ);
  }
};

std::string withOriginReplaced(std::string text, const std::string& origin) {
  for (const std::string_view token : {"${ORIGIN}", "$ORIGIN"}) {
    for (size_t at = 0; (at = text.find(token, at)) != std::string::npos; at += origin.size())
      text.replace(at, token.size(), origin);
  }
  return text;
}

// The part of a file that the dynamic linker reads. It has no debug information.
class LoadableImage {
 public:
  explicit LoadableImage(Bytes file) {
    const auto header = elfStructAt<ElfW(Ehdr)>(file, 0).value_or(ElfW(Ehdr){});
    tableOffset_ = header.e_phoff;
    uint64_t end = tableOffset_ + header.e_phnum * sizeof(ElfSegment);
    for (size_t i = 0; i < header.e_phnum; ++i) {
      const auto segment = elfStructAt<ElfSegment>(file, tableOffset_ + i * sizeof(ElfSegment)).value_or(ElfSegment{});
      if (segment.p_filesz > 0) end = std::max(end, segment.p_offset + segment.p_filesz);
      if (segment.p_type == PT_LOAD) freeAddress_ = std::max(freeAddress_, pageEnd(segment.p_vaddr + segment.p_memsz));
      segments_.push_back(segment);
    }
    bytes_ = asText(file).substr(0, end);
  }

  const std::string& bytes() const { return bytes_; }

  // The dynamic linker would take $ORIGIN from the name of the copy.
  void resolveOrigin(const std::string& origin) {
    uint64_t strings = 0;
    auto entries = dynamicEntries();
    for (const auto& [offset, entry] : entries)
      if (entry.d_tag == DT_STRTAB) strings = entry.d_un.d_ptr;
    std::string added;
    for (auto& [offset, entry] : entries) {
      if (entry.d_tag != DT_RUNPATH && entry.d_tag != DT_RPATH && entry.d_tag != DT_NEEDED) continue;
      const std::string text = stringAt(strings + entry.d_un.d_val), resolved = withOriginReplaced(text, origin);
      if (resolved == text) continue;
      entry.d_un.d_val = freeAddress_ + added.size() - strings;
      std::memcpy(&bytes_[offset], &entry, sizeof entry);
      added.append(resolved).push_back('\0');
    }
    if (!added.empty()) addSegment(added);
  }

  // Hides them from the dynamic linker.
  ConstructorTable takeConstructors() {
    ConstructorTable table;
    for (auto& [offset, entry] : dynamicEntries()) {
      if (entry.d_tag == DT_INIT_ARRAY) table.address = entry.d_un.d_ptr;
      if (entry.d_tag != DT_INIT_ARRAYSZ) continue;
      table.bytes = std::exchange(entry.d_un.d_val, 0);
      std::memcpy(&bytes_[offset], &entry, sizeof entry);
    }
    return table;
  }

 private:
  static uint64_t pageEnd(uint64_t position) {
    const auto page = static_cast<uint64_t>(::getpagesize());
    return (position + page - 1) / page * page;
  }

  // With their offsets in the file.
  std::vector<std::pair<uint64_t, ElfW(Dyn)>> dynamicEntries() const {
    std::vector<std::pair<uint64_t, ElfW(Dyn)>> entries;
    const auto dynamic = std::ranges::find(segments_, ElfW(Word){PT_DYNAMIC}, &ElfSegment::p_type);
    if (dynamic == segments_.end()) return entries;
    for (uint64_t offset = dynamic->p_offset;; offset += sizeof(ElfW(Dyn))) {
      const auto entry = elfStructAt<ElfW(Dyn)>(asBytes(bytes_), offset);
      if (!entry || entry->d_tag == DT_NULL) return entries;
      entries.emplace_back(offset, *entry);
    }
  }

  std::string stringAt(uint64_t address) const {
    for (const ElfSegment& segment : segments_)
      if (segment.p_type == PT_LOAD && address - segment.p_vaddr < segment.p_filesz)
        return &bytes_.at(segment.p_offset + (address - segment.p_vaddr));
    return {};
  }

  // The table of segments cannot grow, so the new one takes the place of a note. Every plugin has its ABI note.
  void addSegment(const std::string& content) {
    segments_.erase(std::ranges::find(segments_, ElfW(Word){PT_NOTE}, &ElfSegment::p_type));
    bytes_.resize(pageEnd(bytes_.size()));
    segments_.push_back({.p_type = PT_LOAD,
                         .p_flags = PF_R,
                         .p_offset = bytes_.size(),
                         .p_vaddr = freeAddress_,
                         .p_paddr = freeAddress_,
                         .p_filesz = content.size(),
                         .p_memsz = content.size(),
                         .p_align = pageEnd(1)});
    bytes_ += content;
    std::memcpy(&bytes_[tableOffset_], segments_.data(), segments_.size() * sizeof(ElfSegment));
  }

  std::string bytes_;
  std::vector<ElfSegment> segments_;
  uint64_t tableOffset_ = 0;
  uint64_t freeAddress_ = 0;  // the first page after all segments
};

kj::AutoCloseFd copyToMemory(const std::filesystem::path& path, const std::string& bytes) {
  constexpr size_t kNameBytesMax = 200;
  if (rlimit limit{}; ::getrlimit(RLIMIT_FSIZE, &limit) != 0 || limit.rlim_cur < bytes.size()) return {};
  kj::AutoCloseFd copy(::memfd_create(path.filename().native().substr(0, kNameBytesMax).c_str(), MFD_CLOEXEC));
  if (copy.get() < 0 || ::write(copy.get(), bytes.data(), bytes.size()) != std::ssize(bytes)) return {};
  return copy;
}

}  // namespace

void* openPrivateCopy(const std::string& path, Bytes file, int flags) {
  constexpr int kDirectoryFlags = O_PATH | O_DIRECTORY | O_CLOEXEC;
  const std::filesystem::path absolute = std::filesystem::absolute(path);
  LoadableImage image(file);
  image.resolveOrigin(absolute.parent_path());
  const ConstructorTable constructors = image.takeConstructors();  // they may look for the plugin's directory
  const kj::AutoCloseFd copy = copyToMemory(absolute, image.bytes());
  const kj::AutoCloseFd directory(::open(absolute.parent_path().c_str(), kDirectoryFlags));
  // The directory in the copy's name is a descriptor. After the load it leads to the plugin's directory, for a plugin
  // that passes $ORIGIN to dlopen() itself.
  kj::AutoCloseFd origin(::open("/proc/self/fd", kDirectoryFlags));
  if (copy.get() < 0 || directory.get() < 0 || origin.get() < 0) return nullptr;
  void* handle = ::dlopen(fmt::format("/proc/self/fd/{}/{}", origin.get(), copy.get()).c_str(), flags);
  link_map* library = nullptr;
  if (handle == nullptr || ::dlinfo(handle, RTLD_DI_LINKMAP, static_cast<void*>(&library)) != 0) return nullptr;
  ::dup3(directory.get(), origin.release(), O_CLOEXEC);
  // dladdr() and debuggers take the library's file from this name.
  if (char* name = ::strdup(absolute.c_str())) library->l_name = name;
  constructors.run(*library);
  return handle;
}

}  // namespace mq::plugin
