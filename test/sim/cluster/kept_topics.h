// A run whose operator deletes topics, and then restores or erases them, while brokers stop, crash and lose each other.
// A topic may be tiered, trimmed, in a move, behind an unclean election or in an open transaction when it goes. Its
// name may be used again, and its kept copies may be evicted or lose their unsynced ends. In the last episode, the
// clients of running_clients.h go on through a deletion, a namesake, a restore that replaces it, and its reversal.
//
//   kept-restorable  once all brokers run, or all but one, a restore needs no --partial
//   kept-returns     every committed record is back at its offset and no other is, whichever replica leads
//   kept-offsets     so is the group's offset, although it has committed one for a namesake
//   kept-settings    so are the settings, also a retention that was lowered
//   kept-fenced      a transaction that was open gets UNKNOWN_PRODUCER_ID, whichever replica leads
//   kept-renamed     under another name, the topic refuses writes by its id until five minutes after the deletion
//   kept-replaced    the namesake is kept, and the leader epoch rises
//   kept-producer    the running producer gets no error, each batch is stored once, and its next gap is refused
//   kept-member      the running member reads every record from the restored offset on
//   kept-loss-named  a restore that lacks records is refused; with --partial it returns none but the topic's own
//   kept-erased      after an erasure or the window, no disk and no store has anything of the topic; when an erasure
//                    succeeds, no file and no object has the bytes of a record
//   kept-tidy        a restore leaves no folder behind, and sets nothing aside unless records were lost
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runKeptTopics(const RunOptions& options);

}  // namespace mq::sim
