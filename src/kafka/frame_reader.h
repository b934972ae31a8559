// FrameReader: cuts a connection's bytes into request frames. It knows lengths and the first two header fields, no
// sockets: space() says where the next bytes go, received() that they are there, next() takes whole frames out.
//
//   frame:  int32 length (of what follows) | int16 api key | int16 version | int32 correlation id | ...
//
// Memory follows the bytes, never the length a peer claims:
//   - an idle connection owns kSmallBytes; frames that fit in there are copied out into memory of their own size;
//   - a larger frame moves into a read-ahead buffer of 64 KiB, or of the size of the largest frame that this connection
//     has already delivered, and beyond that the buffer doubles each time the peer has filled it;
//   - when the next buffer would hold the whole frame, or no read-ahead memory is left, the frame takes its full size
//     from the main account. Only this step can wait, and the frame needs no memory after it;
//   - a large frame is read to its end and no further, so that it owns its buffer and its batches are never copied.
// A frame that can be nothing of ours (length, key or version) is a mistake at its first eight bytes.
#pragma once
#include <array>
#include <optional>
#include <string>

#include "kafka/buffer_pool.h"

namespace mq::kafka {

inline constexpr uint8_t kTicketFirstByte = 0x60;  // of a GSS-API token; no API key begins with it

struct Frame {
  BufferRef buffer;    // keeps `bytes` alive
  MutableBytes bytes;  // without the length
};

class FrameReader {
 public:
  static constexpr size_t kSmallBytes = 2048;  // a request with one record of 1 KiB needs only one recv

  struct Limits {
    size_t frameBytesMax = 100 << 20;
    // Whether a request with this key and version is served. Null: any is.
    bool (*served)(int16_t key, int16_t version) = nullptr;
    std::string_view limitSource = "socket.request.max.bytes";  // for the message about a frame that is too large
    bool isBare = false;                                        // frames are SASL messages without a request header
    bool mayBeTicket = false;  // a frame may be a Kerberos ticket without a request header
  };
  FrameReader(BufferPool& pool, const Limits& limits) : pool_(pool), limits_(limits) {}
  // Call it between two frames, before next() has seen the length of the second.
  void setLimits(const Limits& limits) { limits_ = limits; }

  // At least one byte to read into; empty: the pool is spent, wait for room().
  MutableBytes space();
  void received(size_t count);
  kj::Promise<void> room();

  // The API key of the next frame, as soon as its first six bytes are here. It is not checked yet.
  std::optional<int16_t> nextKey();
  size_t nextBytes() { return loadBigEndian<uint32_t>(base() + begin_); }  // that it claims, once it has a key

  enum class Next : uint8_t { frame, more, wait, mistake };
  // frame: *frame is the next whole frame.  more: bytes are missing.  wait: the pool is spent, wait for room().
  // mistake: this is no Kafka client (any more), see mistake(); the connection must close.
  Next next(Frame* frame);
  const std::string& mistake() const { return mistake_; }

  // Frees the bytes that are not taken out yet. For the end of the connection: nothing is read afterwards.
  void discard() {
    buffer_.reset();
    begin_ = end_ = 0;
  }

  bool partial() const { return end_ > begin_; }  // a frame has begun and is not whole
  size_t partialBytes() const { return end_ - begin_; }

 private:
  static constexpr size_t kSharedBytes = 64 << 10;    // small and middle frames share a buffer of this size
  static constexpr size_t kOwnBufferFrom = 32 << 10;  // larger frames get one of their own
  static constexpr size_t kCopiedOutBytes = 4 << 10;  // smaller ones do not pin a shared buffer
  static constexpr size_t kProvenBytesMax = 2 << 20;  // what one whole frame earns the next

  uint8_t* base() { return buffer_ ? buffer_.data() : small_.data(); }
  size_t capacity() const { return buffer_ ? buffer_.capacity() : small_.size(); }
  bool checkHead();  // false: mistake
  size_t wanted() const;
  Claim claim();
  bool grow();  // false: wait for room()
  void moveTo(BufferRef larger, bool isForFrame);
  bool copyOut(size_t bytes, Frame* frame);
  bool fail(std::string what) {
    mistake_ = std::move(what);
    return false;
  }

  BufferPool& pool_;
  Limits limits_;
  std::array<uint8_t, kSmallBytes> small_;
  BufferRef buffer_;         // null: the bytes are in small_
  bool isForFrame_ = false;  // buffer_ was taken for the frame at begin_ alone; else it is read-ahead memory
  BufferRef granted_;        // what room() got for copyOut()
  size_t begin_ = 0;         // unparsed bytes [begin_, end_) of base()
  size_t end_ = 0;
  size_t total_ = 0;  // of the frame at begin_, with its length; 0: not known
  bool headChecked_ = false;
  size_t provenBytes_ = 0;  // the largest frame this peer has delivered whole
  uint64_t framesRead_ = 0;
  size_t roomBytes_ = 0;  // what was refused last
  std::string mistake_;
};

}  // namespace mq::kafka
