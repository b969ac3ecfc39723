// ReadQueue collects the linearizable reads that wait at one replica, so that one question to the
// leader answers all reads that arrived before it was asked.
//
// Questions are numbered, and several may be open. An answer counts however late it is, but never for
// a read that arrived after its question was asked: it may lack what was committed since. A context is
// never reused, because the engine may answer a reused one with an old LSN.
//
// A pure class that counts time in ticks. It runs callbacks as the last step of a call, and they
// may add reads.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "log/log_manager.h"
#include "raft/internal/unsafe_options.h"

namespace quorate::raft {

struct ReadQueueOptions {
  std::size_t waiting_max = 16 << 10;   // Add() refuses beyond.
  std::uint32_t attempt_ticks_max = 5;  // An unanswered question is repeated after this many ticks.
  std::uint32_t wait_ticks_max = 30;    // A read fails with kUnavailable after these.
  // With so many open questions, new reads wait for an answer or the next tick.
  std::uint32_t open_max = 4;
};

class ReadQueue {
 public:
  using Done = log::LogManager::ReadDone;

  // `origin` makes the contexts unique among all replicas, incarnations and restarts of the group.
  ReadQueue(std::string origin, ReadQueueOptions options, internal::UnsafeOptions testing = {});

  // Fails `done` with kUnavailable at the bound.
  void Add(Done done);

  // Returns true if a question should be asked now. Ask() then returns its context.
  bool WantsToAsk() const;
  std::string Ask();

  // The engine's answer. One to a question of another origin is ignored.
  void Answer(std::string_view context, Lsn lsn);

  // The leader changed or the engine refused, so the open questions may never be answered.
  void AskAgain() { closed_ = asked_; }

  // Reads may wait for `extra_ticks` beyond wait_ticks_max.
  void Tick(std::uint32_t extra_ticks = 0);

  void FailAll(const Error& error);

  bool idle() const { return reads_.empty(); }

 private:
  struct Read {
    Done done;
    std::uint64_t since;     // In ticks.
    std::uint64_t question;  // The first one that is asked after its arrival.
  };

  void FinishBefore(std::vector<Read>::iterator end, const Result<Lsn>& result);

  const std::string prefix_;  // Of all contexts.
  const ReadQueueOptions options_;
  const internal::UnsafeOptions testing_;

  std::uint64_t now_ = 0;
  std::uint64_t asked_ = 0;  // The number of the newest question.
  std::uint64_t asked_at_ = 0;
  std::uint64_t closed_ = 0;  // No answer is expected to questions up to this one.
  std::vector<Read> reads_;   // Oldest first.
};

}  // namespace quorate::raft
