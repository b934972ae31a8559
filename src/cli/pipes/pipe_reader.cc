#include "cli/pipes/pipe_reader.h"

#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "cli/client/kafka_client.h"

namespace mq::cli {
namespace {

constexpr std::chrono::seconds kReaderStallMax{30};

bool holdsReadEnd(pid_t process, const struct stat& pipe) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(fmt::format("/proc/{}/fd", process), error), end; at != end;
       at.increment(error)) {
    struct stat link = {}, file = {};  // the mode of the link tells how the file was opened
    if (::lstat(at->path().c_str(), &link) == 0 && (link.st_mode & S_IRUSR) != 0 &&
        ::stat(at->path().c_str(), &file) == 0 && file.st_dev == pipe.st_dev && file.st_ino == pipe.st_ino)
      return true;
  }
  return false;
}

// The first number of one attribute of a Unix socket, if the kernel tells it. See sock_diag(7).
std::optional<uint32_t> askKernel(ino_t socket, uint32_t show, uint16_t attribute) {
  struct {
    nlmsghdr header;
    unix_diag_req body;
  } request = {};
  struct {
    nlmsghdr header;
    unix_diag_msg body;
    nlattr attribute;
    uint32_t value;
  } response = {};
  request.header = {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0};
  request.body = {AF_UNIX, 0, 0, ~0U, static_cast<uint32_t>(socket), show, {~0U, ~0U}};
  const int kernel = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG);
  if (kernel < 0) return std::nullopt;
  if (::send(kernel, &request, sizeof request, 0) > 0) ::recv(kernel, &response, sizeof response, 0);
  ::close(kernel);
  const bool isTold = response.header.nlmsg_type == SOCK_DIAG_BY_FAMILY && response.attribute.nla_type == attribute;
  return isTold ? std::optional(response.value) : std::nullopt;
}

pid_t parentOf(pid_t process) {
  std::string line, state;
  std::getline(std::ifstream(fmt::format("/proc/{}/stat", process)), line);
  pid_t parent = 0;
  std::istringstream(line.substr(line.rfind(')') + 1)) >> state >> parent;
  return parent;
}

// POLLERR or POLLHUP, if the reader closes in that time.
int closesWithin(int microseconds) {
  pollfd item{STDOUT_FILENO, 0, 0};
  const timespec limit{0, microseconds * 1000L};
  return ::ppoll(&item, 1, &limit, nullptr) > 0 ? item.revents : 0;
}

}  // namespace

PipeReader::PipeReader(const Output& out, bool offersExec) : out_(out), offersExec_(offersExec) {
  struct stat status = {};
  isPipe_ = ::fstat(STDOUT_FILENO, &status) == 0 && S_ISFIFO(status.st_mode);
  int domain = 0;
  socklen_t size = sizeof domain;
  isSocket_ = ::getsockopt(STDOUT_FILENO, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_UNIX;
  if (!isSocket_) return;
  isPipe_ = true;  // the pipes of Node.js and ksh
  peer_ = askKernel(status.st_ino, UDIAG_SHOW_PEER, UNIX_DIAG_PEER).value_or(0);
}

uint64_t PipeReader::taken() {
  measure();
  return taken_;
}

// The bytes of other writers count as ours, which only delays a commit.
void PipeReader::measure() {
  int unread = 0;
  if (isPipe_ && taken_ < out_.accepted() && ::ioctl(STDOUT_FILENO, isSocket_ ? TIOCOUTQ : FIONREAD, &unread) != 0)
    return;
  // TIOCOUTQ counts overhead, and falls only when a whole write is read. The other end has the exact number.
  if (unread > 0 && peer_ != 0)
    unread = static_cast<int>(askKernel(peer_, UDIAG_SHOW_RQLEN, UNIX_DIAG_RQLEN).value_or(unread));
  // A socket that is closed drops what was unread, and then reports an error.
  hasDropped_ = hasDropped_ || (isSocket_ && (closesWithin(0) & POLLERR) != 0);
  if (hasDropped_) return;
  const uint64_t now = out_.accepted() - std::min<uint64_t>(out_.accepted(), unread);
  if (unread < std::exchange(unread_, unread) || now > taken_) {
    hasRead_ = true;
    stalledSince_.reset();
  }
  taken_ = std::max(taken_, now);
}

bool PipeReader::isHeldByAncestor() {
  if (isHeldByAncestor_) return *isHeldByAncestor_;
  bool& isHeld = isHeldByAncestor_.emplace(false);
  struct stat pipe = {};
  if (::fstat(STDOUT_FILENO, &pipe) != 0) return isHeld;
  if (isSocket_) pipe.st_ino = peer_;
  if (isSocket_ && peer_ == 0) return isHeld = closesWithin(0) == 0;
  std::set<pid_t> seen;
  for (pid_t process = ::getppid(); !isHeld && process > 0 && seen.insert(process).second; process = parentOf(process))
    isHeld = holdsReadEnd(process, pipe);
  return isHeld;
}

void PipeReader::noteWaiting() {
  if (taken() < out_.accepted() && !stalledSince_) stalledSince_ = Clock::now();
}

void PipeReader::warn(std::string_view what) const {
  printNote("warning: {}; read the pipe before the exit, {}", what,
            offersExec_ ? "redirect stdout to a file, or use --exec" : "or redirect stdout to a file");
}

// A pager or a slow loop has read something, and a program that starts slowly is no ancestor.
void PipeReader::noteBlocked() {
  if (!blockedSince_) blockedSince_ = Clock::now();
  if (Clock::now() - *blockedSince_ < kReaderStallMax || std::exchange(hasJudgedBlock_, true)) return;
  measure();
  if (isPipe_ && !hasRead_ && isHeldByAncestor())
    warn(fmt::format("nothing has read stdout for {} s, and mq cannot go on while the pipe is full",
                     kReaderStallMax.count()));
}

// Another program may take long for each record. A parent may be waiting for the exit.
bool PipeReader::hasStalled() {
  return stalledSince_ && Clock::now() - *stalledSince_ >= kReaderStallMax && (!hasRead_ || isHeldByAncestor());
}

bool PipeReader::drain(std::chrono::milliseconds limit, const std::function<void()>& meanwhile) {
  constexpr int kPauseMicrosMax = 20'000;
  const Clock::time_point end = Clock::now() + limit;
  for (int micros = 50; taken() < out_.accepted() && closesWithin(micros) == 0;
       micros = std::min(2 * micros, kPauseMicrosMax)) {
    if (Clock::now() >= end) return false;
    meanwhile();
  }
  return true;
}

void PipeReader::drainBeforeExit(const std::function<void()>& meanwhile) {
  noteWaiting();
  for (bool isLast = Interrupts::any(); !drain(std::chrono::milliseconds(500), meanwhile); isLast = Interrupts::any()) {
    noteWaiting();
    constexpr std::string_view kResult = "so the records in the pipe will be delivered again";
    if (hasStalled())
      return warn(fmt::format("nothing has read stdout for {} s, {}", kReaderStallMax.count(), kResult));
    if (isLast) return hasRead_ ? void() : warn(fmt::format("nothing has read stdout, {}", kResult));
  }
}

}  // namespace mq::cli
