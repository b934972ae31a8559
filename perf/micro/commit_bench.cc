// The cost of one small journal commit on two paths: a dedicated thread, as mq has it, and io_uring.
//
//   commit_bench [DIRECTORY]
//
// An event loop commits 4 KiB about every millisecond. The figure is the CPU time of the whole machine, because the
// kernel's io_uring workers count too. So the machine must be idle.
#include <fcntl.h>
#include <liburing.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <string>
#include <thread>

namespace {

constexpr int kCommits = 3000;
constexpr int kBlockBytes = 4096;
alignas(kBlockBytes) char block[kBlockBytes];

void require(bool isDone, const char* what) {
  if (isDone) return;
  std::perror(what);
  std::_Exit(1);
}

double busySeconds() {
  std::ifstream stat("/proc/stat");
  std::string name;
  double user = 0, nice = 0, system = 0, idle = 0, waiting = 0, interrupts = 0, softInterrupts = 0;
  stat >> name >> user >> nice >> system >> idle >> waiting >> interrupts >> softInterrupts;
  return (user + nice + system + interrupts + softInterrupts) / static_cast<double>(sysconf(_SC_CLK_TCK));
}

// `commit` starts one commit, `watched` becomes readable at its end, and `finish` takes the result.
void measure(const char* name, int watched, const std::function<void(off_t)>& commit,
             const std::function<void()>& finish) {
  const int loop = epoll_create1(EPOLL_CLOEXEC);
  epoll_event event{.events = EPOLLIN | EPOLLET, .data = {}};
  require(epoll_ctl(loop, EPOLL_CTL_ADD, watched, &event) == 0, "epoll_ctl");
  const double before = busySeconds();
  std::chrono::duration<double, std::micro> waited{0};
  for (off_t i = 0; i < kCommits; ++i) {
    const auto began = std::chrono::steady_clock::now();
    commit(i * kBlockBytes);
    while (epoll_wait(loop, &event, 1, 10'000) < 0) require(errno == EINTR, "epoll_wait");
    finish();
    waited += std::chrono::steady_clock::now() - began;
    std::this_thread::sleep_until(began + std::chrono::milliseconds(1));
  }
  std::printf("%-9s %4.0f us of CPU, %4.0f us of latency for each commit\n", name,
              (busySeconds() - before) * 1e6 / kCommits, waited.count() / kCommits);
  close(loop);
}

void withThread(int file) {
  const int done = eventfd(0, EFD_CLOEXEC);
  sem_t work;
  sem_init(&work, 0, 0);
  std::atomic<off_t> position = 0;
  std::thread writer([&] {
    for (int i = 0; i < kCommits; ++i) {
      require(sem_wait(&work) == 0, "sem_wait");
      require(pwrite(file, block, kBlockBytes, position) == kBlockBytes && fdatasync(file) == 0, "write");
      require(eventfd_write(done, 1) == 0, "eventfd_write");
    }
  });
  auto commit = [&](off_t at) {
    position = at;
    sem_post(&work);
  };
  measure("thread", done, commit, [] {});
  writer.join();
  close(done);
}

void withRing(int file) {
  io_uring ring{};
  if (io_uring_queue_init(4, &ring, 0) != 0) {
    std::puts("io_uring  is not available");
    return;
  }
  auto commit = [&](off_t at) {
    io_uring_sqe* entry = io_uring_get_sqe(&ring);
    io_uring_prep_write(entry, file, block, kBlockBytes, static_cast<uint64_t>(at));
    entry->rw_flags = RWF_DSYNC;
    require(io_uring_submit(&ring) == 1, "io_uring_submit");
  };
  auto finish = [&] {
    io_uring_cqe* result = nullptr;
    require(io_uring_wait_cqe(&ring, &result) == 0 && result->res == kBlockBytes, "write");
    io_uring_cqe_seen(&ring, result);
  };
  measure("io_uring", ring.ring_fd, commit, finish);
  io_uring_queue_exit(&ring);
}

}  // namespace

int main(int argc, char** argv) {
  const int file = open(argc > 1 && argv[1][0] != '-' ? argv[1] : ".", O_TMPFILE | O_RDWR | O_DIRECT | O_CLOEXEC, 0600);
  require(file >= 0, "open");
  for (off_t i = 0; i < kCommits; ++i)
    require(pwrite(file, block, kBlockBytes, i * kBlockBytes) == kBlockBytes, "fill");
  require(fsync(file) == 0, "fsync");
  for (int round = 0; round < 3; ++round) {
    withThread(file);
    withRing(file);
  }
}
