#include "cli/admin/log_print.h"

#include "cli/flag_values.h"
#include "cli/formats/json_record.h"
#include "cli/output.h"
#include "record/records.h"

namespace mq::cli {
namespace {

using storage::LogFileKind;
using storage::LogFileName;

constexpr size_t kFlushBytes = 64 << 10;

}  // namespace

std::optional<DirectoryName> partitionOf(std::string_view directory) {
  size_t dash = directory.rfind('-');
  if (dash == std::string_view::npos || dash == 0) return std::nullopt;
  const auto partition = naturalOf<int32_t>(directory.substr(dash + 1));
  if (!partition) return std::nullopt;
  return DirectoryName{std::string(directory.substr(0, dash)), *partition};
}

std::string_view remedyFor(LogFileKind kind) {
  switch (kind) {
    case LogFileKind::log:
      return "if this is the end of the log after a crash, the next start truncates it and keeps a .cut file; "
             "otherwise the broker repairs it from another replica. If there is none, restore the segment, trim the "
             "partition, or give the batch up with --accept-loss; see: mq help recovery";
    case LogFileKind::metadataSnapshot: return "restore the file from another controller or a backup";
    case LogFileKind::offsetIndex:
    case LogFileKind::timeIndex:
    case LogFileKind::transactionIndex: return "no data is lost: the broker rebuilds this index from the log";
    case LogFileKind::snapshot:
      return "no data is lost: remove the file while the broker is stopped, and the next start rebuilds it";
    case LogFileKind::leaderEpochs: return "no data is lost: the next start rebuilds this file from the log";
    case LogFileKind::partitionMetadata:
      return "the next start rebuilds this file, or moves the directory to quarantine/ if it is not in the list of "
             "partitions";
    default: return "";
  }
}

LogPrinter::LogPrinter(storage::LogReader& reader, std::string directory, LogStyle style,
                       std::function<void(std::string&)> flush)
    : reader_(reader), directory_(std::move(directory)), style_(style), flush_(std::move(flush)) {
  if (auto name = partitionOf(directory_)) {
    topic_ = std::move(name->topic);
    partition_ = name->partition;
  } else {
    topic_ = directory_;
  }
}

void LogPrinter::head(const LogFileName& file, std::string_view what) {
  if (!style_.json)
    out_ += oneLine(fmt::format("{}/{}  {}  {}", directory_, file.name, what, humanBytes(file.size))) + '\n';
}

void LogPrinter::line(const LogFileName& file, std::string_view type, const OutputJson& fields) {
  if (style_.json) {
    OutputJson json = {{"type", type}, {"file", directory_ + "/" + file.name}};
    json.update(fields);
    out_ += jsonLine(std::move(json));
  } else {
    out_ += " ";
    for (const auto& [name, value] : fields.items())
      out_ += fmt::format(" {} {}", name, value.is_string() ? value.get<std::string>() : value.dump());
    out_ += '\n';
  }
  if (out_.size() >= kFlushBytes) flush_(out_);
}

void LogPrinter::print(const LogFileName& file) {
  bool isLog =
      file.kind == LogFileKind::log || file.kind == LogFileKind::cut || file.kind == LogFileKind::metadataSnapshot;
  if (style_.records && !isLog) return;
  switch (file.kind) {
    case LogFileKind::log:
    case LogFileKind::cut:
    case LogFileKind::metadataSnapshot: printLog(file); break;
    case LogFileKind::offsetIndex:
      head(file, "offset index");
      for (const auto& entry : reader_.readOffsetIndex(file, true))
        line(file, "offsetIndex", {{"offset", entry.offset.value()}, {"position", entry.position}});
      break;
    case LogFileKind::timeIndex:
      head(file, "time index");
      for (const auto& entry : reader_.readTimeIndex(file, true)) {
        line(file, "timeIndex",
             {{style_.json ? "ts" : "time",
               style_.json ? OutputJson(entry.timestamp.value()) : OutputJson(isoTime(entry.timestamp.value()))},
              {"offset", entry.offset.value()}});
      }
      break;
    case LogFileKind::transactionIndex:
      head(file, "aborted transactions");
      for (const auto& entry : reader_.readTransactionIndex(file)) {
        line(file, "transaction",
             {{"producerId", entry.producer.value()},
              {"firstOffset", entry.first.value()},
              {"lastOffset", entry.last.value()},
              {"lastStableOffset", entry.lastStable.value()}});
      }
      break;
    case LogFileKind::snapshot: {
      head(file, "producers");
      auto state = reader_.readSnapshot(file);
      for (const auto& [id, producer] : state.producers()) {
        line(file, "producer",
             {{"producerId", id.value()},
              {"producerEpoch", producer.epoch},
              {"lastSequence", producer.lastSequence()},
              {"lastOffset", producer.lastOffset().value()},
              {"transactionStart", producer.transactionFirst.value()}});
      }
      break;
    }
    case LogFileKind::leaderEpochs:
      head(file, "leader epochs");
      for (const auto epochs = reader_.readLeaderEpochs(file); const auto& entry : epochs.entries())
        line(file, "epoch", {{"epoch", entry.epoch.value()}, {"startOffset", entry.start.value()}});
      break;
    case LogFileKind::partitionMetadata:
      head(file, "topic id");
      if (auto id = reader_.readPartitionMetadata(file)) line(file, "topicId", {{"topicId", id->toString()}});
      break;
    case LogFileKind::deleted: head(file, "deleted, waiting to be removed"); break;
    case LogFileKind::other: head(file, "not a log file"); break;
  }
  flush_(out_);
}

void LogPrinter::printLog(const LogFileName& file) {
  if (!style_.records) head(file, file.kind == LogFileKind::cut ? "corrupt tail that recovery truncated" : "segment");
  reader_.readLog(file, [&](const storage::LogReader::DumpedBatch& batch) {
    if (!style_.records) {
      printBatch(file, batch);
    } else if (batch.good && !batch.batch.isControl()) {
      printRecords(batch);
    }
    if (out_.size() >= kFlushBytes) flush_(out_);
  });
}

void LogPrinter::printBatch(const LogFileName& file, const storage::LogReader::DumpedBatch& dumped) {
  const record::BatchView& batch = dumped.batch;
  if (style_.json) {
    line(file, "batch",
         {{"position", dumped.position},
          {"size", batch.sizeBytes()},
          {"baseOffset", batch.baseOffset().value()},
          {"lastOffset", batch.lastOffset().value()},
          {"count", batch.recordCount()},
          {"codec", nameOf(batch.codec())},
          {"leaderEpoch", batch.leaderEpoch().value()},
          {"producerId", batch.producerId().value()},
          {"producerEpoch", batch.producerEpoch()},
          {"baseSequence", batch.baseSequence()},
          {"transactional", batch.isTransactional()},
          {"control", batch.isControl()},
          {"tstype", batch.isLogAppendTime() ? "append" : "create"},
          {"baseTimestamp", batch.baseTimestamp().value()},
          {"maxTimestamp", batch.maxTimestamp().value()},
          {"crc", batch.crc()},
          {"valid", dumped.good},
          {"problem", dumped.good ? OutputJson() : OutputJson(dumped.problem)}});
    return;
  }
  out_ += fmt::format("  @{:<10} offsets {}..{}  {}  {} bytes  {}  epoch {}  {}", dumped.position, batch.baseOffset(),
                      batch.lastOffset(), counted(batch.recordCount(), "record"), batch.sizeBytes(),
                      nameOf(batch.codec()), batch.leaderEpoch(), isoTime(batch.maxTimestamp().value()));
  if (batch.isLogAppendTime()) out_ += " (append)";
  if (batch.producerId().value() >= 0)
    out_ +=
        fmt::format("  producer {} epoch {} from {}", batch.producerId(), batch.producerEpoch(), batch.baseSequence());
  if (batch.isTransactional()) out_ += "  transactional";
  if (batch.isControl() && !dumped.good) {
    out_ += "  control";  // only the header of a damaged batch is in memory
  } else if (batch.isControl()) {
    auto control = record::readControlRecord(batch, workspace_);
    if (!control) {
      out_ += "  control";
    } else {
      switch (control->type) {
        case record::ControlType::abort: out_ += "  abort"; break;
        case record::ControlType::commit: out_ += "  commit"; break;
        default: out_ += fmt::format("  control {}", static_cast<int>(control->type));
      }
    }
  }
  if (!dumped.good) out_ += fmt::format("  DAMAGED: {}", dumped.problem);
  out_ += '\n';
}

void LogPrinter::printRecords(const storage::LogReader::DumpedBatch& dumped) {
  auto records = record::openRecords(dumped.batch, workspace_);
  if (!records) return;  // verify names it
  record::RecordView record;
  PrintedRecord printed;
  while (records->next(record)) {
    if (style_.matches && !(record.value && style_.matches(*record.value))) continue;
    printed.topic = topic_;
    printed.partition = partition_;
    printed.offset = record.offset.value();
    printed.timestamp = record.timestamp.value();
    printed.logAppendTime = dumped.batch.isLogAppendTime();
    printed.leaderEpoch = dumped.batch.leaderEpoch().value();
    printed.headers.clear();
    for (record::HeaderView header : record.headers) printed.headers.emplace_back(asBytes(header.key), header.value);
    printed.key = record.key;
    printed.value = record.value;
    if (style_.json) {
      appendJsonRecord(out_, printed);
    } else {
      if (style_.matches) out_ += oneLine(directory_) + " ";
      out_ += fmt::format("{} {}  ", printed.offset, isoTime(*printed.timestamp));
      if (record.key) {
        out_ += oneLine(asText(*record.key));
        out_ += " = ";
      }
      out_ += record.value ? oneLine(asText(*record.value)) : "(null)";
      out_ += '\n';
    }
    if (out_.size() >= kFlushBytes) flush_(out_);
  }
}

}  // namespace mq::cli
