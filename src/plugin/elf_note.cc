#include "plugin/elf_note.h"

#include <elf.h>
#include <link.h>

#include <optional>

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker defines it as the ELF header of this executable
extern "C" const ElfW(Ehdr) __ehdr_start;

namespace mq::plugin {
namespace {

std::optional<uint32_t> abiInNotes(Bytes notes, uint64_t alignment) {
  constexpr std::string_view kOwner("mq\0", 3);
  auto aligned = [&](uint64_t offset) { return (offset + alignment - 1) / alignment * alignment; };
  uint64_t at = 0;
  while (const auto note = elfStructAt<ElfW(Nhdr)>(notes, at)) {
    const uint64_t name = at + sizeof *note;
    const uint64_t value = aligned(name + note->n_namesz);
    if (!liesInFile(notes, value, note->n_descsz)) break;
    if (note->n_type == 1 && note->n_descsz == sizeof(uint32_t) &&
        asText(notes.subspan(name, note->n_namesz)) == kOwner)
      return elfStructAt<uint32_t>(notes, value);
    at = aligned(value + note->n_descsz);
  }
  return std::nullopt;
}

}  // namespace

Result<uint32_t> readPluginAbi(Bytes file) {
  const Failure truncated(Error::invalidConfig, "the file is truncated; copy it again");
  if (!asText(file).starts_with(ELFMAG))
    return Failure(Error::invalidConfig, "the file is not an ELF shared object, so it is not a plugin");
  const auto header = elfStructAt<ElfW(Ehdr)>(file, 0);
  if (!header) return truncated;
  const ElfW(Ehdr) & own = __ehdr_start;
  if (header->e_ident[EI_CLASS] != own.e_ident[EI_CLASS] || header->e_ident[EI_DATA] != own.e_ident[EI_DATA] ||
      header->e_machine != own.e_machine)
    return Failure(Error::invalidConfig, "the file is built for another processor architecture; rebuild it here");
  if (header->e_type != ET_DYN || header->e_phentsize != sizeof(ElfW(Phdr)))
    return Failure(Error::invalidConfig, "the file is not a shared object; link it with -shared");
  if (!liesInFile(file, header->e_phoff, uint64_t{header->e_phnum} * sizeof(ElfW(Phdr)))) return truncated;

  std::optional<uint32_t> abi;
  for (uint64_t i = 0; i < header->e_phnum; ++i) {
    const auto segment = elfStructAt<ElfW(Phdr)>(file, header->e_phoff + i * sizeof(ElfW(Phdr)));
    // dlopen() maps the segments without this check, and a page beyond the end of the file raises SIGBUS.
    if (!segment || (segment->p_filesz > 0 && !liesInFile(file, segment->p_offset, segment->p_filesz)))
      return truncated;
    if (segment->p_type == PT_NOTE && segment->p_filesz > 0 && !abi)
      abi = abiInNotes(file.subspan(segment->p_offset, segment->p_filesz), segment->p_align == 8 ? 8 : 4);
  }
  if (abi) return *abi;
  return Failure(Error::invalidConfig,
                 "the file has no ABI note, so it is not an mq plugin; MQ_PLUGIN() of <mq/plugin.h> adds the note");
}

}  // namespace mq::plugin
