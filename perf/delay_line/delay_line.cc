// delay_line DESCRIPTOR...: a switch between the TUN devices of hosts. Host N has the Nth descriptor and the address
// 10.77.0.(N + 1). Each host has a line to the switch, but packets from or to host 0 pass no line.
//
// "HOST SECONDS BYTES_PER_SECOND" on stdin sets the delay and the cap (0: none) of a line, for each direction. The
// reply is the number of bytes that this line has carried to its host.
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <iostream>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace {

using Packet = std::vector<uint8_t>;  // a virtio_net_hdr, and then IPv4

constexpr size_t kSegmentSizeAt = 4, kIpAt = 10, kReceiverAt = kIpAt + 19, kHeaderBytes = 52;
constexpr double kBufferSeconds = 0.1;

double now() { return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

// The kernel hands over up to 64 KiB at once. On a real line, each segment of them has its own headers.
size_t bytesOnLine(const Packet& packet) {
  uint16_t segment = 0;
  std::memcpy(&segment, &packet[kSegmentSizeAt], sizeof segment);
  const size_t bytes = packet.size() - kIpAt;
  return bytes + (segment == 0 ? 0 : (bytes - kHeaderBytes - 1) / segment * kHeaderBytes);
}

struct Direction {
  double delay = 0, rate = 0, freeAt = 0;
  size_t carried = 0;

  // Moves `time` to the packet's arrival. False: the buffer is full.
  bool carry(size_t bytes, double& time) {
    if (rate > 0 && freeAt - time > kBufferSeconds) return false;
    if (rate > 0) time = freeAt = std::max(freeAt, time) + static_cast<double>(bytes) / rate;
    time += delay;
    carried += bytes;
    return true;
  }
};

class Switch {
 public:
  explicit Switch(std::span<char*> descriptors) : up_(descriptors.size()), down_(descriptors.size()) {
    for (const char* text : descriptors) inputs_.push_back({std::stoi(text), POLLIN, 0});
    inputs_.push_back({STDIN_FILENO, POLLIN, 0});
  }

  void run() {
    do {
      const double seconds = underWay_.empty() ? 0.9 : std::clamp(underWay_.begin()->first - now(), 0.0, 0.9);
      const timespec limit{0, static_cast<long>(seconds * 1e9)};
      ::ppoll(inputs_.data(), inputs_.size(), &limit, nullptr);
      for (size_t host = 0; host < up_.size(); ++host)
        if (inputs_[host].revents != 0) receiveFrom(host);
      deliver();
    } while (inputs_.back().revents == 0 || setLine());
  }

 private:
  void receiveFrom(size_t sender) {
    for (int turn = 0; turn < 50; ++turn) {
      const ssize_t size = ::read(inputs_[sender].fd, block_.data(), block_.size());
      if (size <= 0) return;
      const size_t receiver = block_[kReceiverAt] - size_t{1};
      if (block_[kIpAt] >> 4 != 4 || receiver >= down_.size()) continue;
      Packet packet(block_.begin(), block_.begin() + size);
      const size_t bytes = bytesOnLine(packet);
      double time = now();
      if (sender == 0 || receiver == 0 || (up_[sender].carry(bytes, time) && down_[receiver].carry(bytes, time)))
        underWay_.emplace(time, std::move(packet));
    }
  }

  void deliver() {
    for (const double time = now(); !underWay_.empty() && underWay_.begin()->first <= time;) {
      const Packet packet = std::move(underWay_.extract(underWay_.begin()).mapped());
      if (::write(inputs_[packet[kReceiverAt] - 1].fd, packet.data(), packet.size()) < 0) std::perror("delay_line");
    }
  }

  bool setLine() {
    size_t host = 0;
    Direction line;
    if (!(std::cin >> host >> line.delay >> line.rate) || host >= up_.size()) return false;
    std::cout << down_[host].carried << '\n' << std::flush;
    up_[host] = down_[host] = line;
    return true;
  }

  std::vector<pollfd> inputs_;  // of the hosts, and then stdin
  std::vector<Direction> up_, down_;
  std::multimap<double, Packet> underWay_;  // by arrival
  Packet block_ = Packet(70'000);
};

}  // namespace

int main(int count, char** words) {
  ::prctl(PR_SET_TIMERSLACK, 1000);
  Switch(std::span(words + 1, words + count)).run();
}
