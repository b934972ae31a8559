#include "formats/decode_note.h"

namespace mq {

void addDecodeNote(RecordJson& writer, std::string& object, const DecodeNote& note) {
  if (object.empty())
    object = "{";
  else
    object.back() = ',';
  object += note.isKey ? R"("key":{"decoder":)" : R"("value":{"decoder":)";
  writer.appendString(object, note.decoder);
  object.append(R"(,"schema_id":)").append(note.schemaId < 0 ? "null" : std::to_string(note.schemaId));
  object += R"(,"error":)";
  if (note.error.empty())
    object += "null";
  else
    writer.appendString(object, note.error);
  object += "}}";
}

}  // namespace mq
