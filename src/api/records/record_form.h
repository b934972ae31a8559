// A record in the API's results: the form of mq-json(7), whole or cut for display.
#pragma once
#include <optional>

#include "api/schema.h"
#include "formats/record_json.h"
#include "record/records.h"

namespace mq::api {

inline constexpr Field kRecordKeyField =
    field("key", anything(), R"(A string, null, or {"base64": "..."} for bytes that are not UTF-8.)");
inline constexpr Field kRecordValueField = field("value", anything(), "As the key. Null is a tombstone.");
inline constexpr Field kRecordHeadersField =
    optional("headers", listOf(anything()), "Pairs of [name, value] in order, each in the form of a key.");

inline constexpr Field kRecordCutFields[] = {
    field("key_bytes", integer(0).orNull(), "The size of the whole key, if it is cut."),
    field("value_bytes", integer(0).orNull(), "The size of the whole value, if it is cut."),
    field("header_count", integer(0).orNull(), "The number of all headers, if any is cut or left out."),
    field("header_bytes", integer(0).orNull(), "The size of all headers, if any is cut or left out."),
};
inline constexpr Field kDecodeNoteFields[] = {
    field("decoder", text(), "The name of the decoder."),
    field("schema_id", integer(0).orNull(), "The schema that the bytes name."),
    field("error", text().orNull(), "Why the stored bytes are shown. Null: they are replaced by JSON text."),
};
inline constexpr Field kRecordDecodedFields[] = {
    optional("key", object("DecodeNote", kDecodeNoteFields), "Present if the key has a decoder's format."),
    optional("value", object("DecodeNote", kDecodeNoteFields), "Present if the value has a decoder's format."),
};
inline constexpr Field kRecordMatchFields[] = {
    field("before", text(), "The text just before the match, or the path of the field."),
    field("text", text(), "The beginning of the match, or of the field as JSON."),
    field("after", text(), "The text just after the match."),
};
inline constexpr Field kRecordFields[] = {
    field("topic", text(), "The name of the topic."),
    field("partition", integer(0), "The number of the partition."),
    field("offset", integer(0), "The offset of the record."),
    field("ts", integer(), "The timestamp in milliseconds since the epoch, or -1 for none."),
    field("tstype", oneOf("create|append"), "Whether the producer or the broker set the timestamp."),
    optional("leaderEpoch", integer(0), "The epoch of the leader that appended the record."),
    kRecordHeadersField,
    kRecordKeyField,
    kRecordValueField,
    optional("decoded", object("RecordDecoded", kRecordDecodedFields), "With decode: what the decoders did."),
    optional("cut", object("RecordCut", kRecordCutFields), "Present only if cut_bytes has shortened the record."),
    optional("matches", listOf(object("RecordMatch", kRecordMatchFields)),
             "With cut_bytes: what grep and each field have found in a value that is text."),
    optional("not_numbers", listOf(text()),
             "With cut_bytes: the paths that passed a comparison with a number although they hold another type."),
};
inline constexpr Type kRecordType = object("Record", kRecordFields);

inline constexpr Field kCutBytesArgument =
    optional("cut_bytes", integer(0, INT32_MAX),
             "For display: cut keys and values to this size, and show 100 headers of 256 bytes at most.");
inline constexpr Field kDecodeArgument =
    optional("decode", boolean(), "Show and filter keys and values as the brokers' decoders write them: mq-schemas(7).",
             "false");
inline constexpr Field kUndecodedResult =
    field("undecoded_records", integer(0),
          "With decode: the scanned records that failed to decode. Filters saw their bytes.");

// The record's JSON text, with the members of `further` if that is not null. Fails with MESSAGE_TOO_LARGE if the text
// would take too much memory.
Result<std::string> showRecord(RecordJson& writer, const PrintedRecord& record, const record::RecordView& stored,
                               std::optional<size_t> cutBytes, Json further);

Bytes cutAtCharacter(Bytes bytes, size_t bytesMax);  // UTF-8 stays UTF-8

}  // namespace mq::api
