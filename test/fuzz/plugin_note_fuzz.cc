// The ELF note of a plugin: any file has an ABI number or a reason why it has none.
#include <elf.h>
#include <link.h>
#include <mq/plugin.h>

#include <fstream>

#include "base/check.h"
#include "fuzz.h"
#include "plugin/elf_note.h"

namespace mq::fuzz {

void fuzzOne(Bytes input) {
  const Result<uint32_t> abi = plugin::readPluginAbi(input);
  MQ_CHECK(abi || !abi.failure().message.empty());
}

std::vector<Buffer> fuzzSeeds() {
  struct {
    ElfW(Ehdr) header;
    ElfW(Phdr) segment;
    mq_abi_note notes[2];
  } file = {.notes = {{4, 4, 1, "GNU", 7}, {3, 4, 1, "mq", MQ_PLUGIN_ABI}}};
  std::ifstream("/proc/self/exe").read(reinterpret_cast<char*>(&file.header), sizeof file.header);
  file.header.e_type = ET_DYN;
  file.header.e_phoff = sizeof file.header;
  file.header.e_phnum = 1;
  file.segment.p_type = PT_NOTE;
  file.segment.p_offset = sizeof file.header + sizeof file.segment;
  file.segment.p_filesz = sizeof file.notes;
  const Bytes bytes(reinterpret_cast<const uint8_t*>(&file), sizeof file);
  MQ_CHECK(plugin::readPluginAbi(bytes).value_or(0) == MQ_PLUGIN_ABI);
  return {Buffer(bytes.begin(), bytes.end())};
}

}  // namespace mq::fuzz
