#include "cluster/partition/object_syncer.h"

#include <cstdlib>
#include <utility>

#include "env/wait.h"

namespace quorate::cluster {

ObjectSyncer::ObjectSyncer(ObjectSyncerOptions options, const NodeEnv& env, Partitions partitions,
                           UnsyncedPartitions& closed)
    : options_(options),
      env_(env),
      partitions_(std::move(partitions)),
      closed_(closed),
      rounds_(env_.metrics.GetCounter("quorate_object_syncs_total",
                                      "Syncs of the file systems that hold the objects.", {})),
      strand_(env_.storage.NewStrand()) {
}

ObjectSyncer::~ObjectSyncer() = default;

void ObjectSyncer::Start() {
  strand_->Post([this] {
    strand_->AssertCurrent();
    ArmTimer();
  });
}

void ObjectSyncer::ArmTimer() {
  if (!stopping_) {
    timer_ = env_.timers.After(options_.interval, *strand_, [this] {
      strand_->AssertCurrent();
      Sync();
      ArmTimer();
    });
  }
}

void ObjectSyncer::NoteAppended(std::size_t bytes) {
  if (appended_bytes_.fetch_add(bytes) + bytes < options_.bytes || round_posted_.exchange(true)) {
    return;
  }
  strand_->Post([this] {
    strand_->AssertCurrent();
    round_posted_ = false;
    if (!stopping_) {
      Sync();
    }
  });
}

void ObjectSyncer::Sync() {
  appended_bytes_ = 0;
  struct Behind {
    std::shared_ptr<Partition> partition;
    Lsn flushed;  // Before the sync: what is applied while it runs may not be covered.
  };
  std::vector<Behind> behind;
  for (std::shared_ptr<Partition>& partition : partitions_()) {
    const auto status = partition->transactions().status();
    if (status.applied > status.objects_durable && !status.fenced) {
      const Result<Lsn> flushed = partition->FlushObjects();
      if (flushed) {
        behind.push_back({std::move(partition), *flushed});
      } else {
        env_.logger.Warn("objects not written", {{"partition", partition->id().value},
                                                 {"reason", flushed.error().ToString()}});
      }
    } else {
      partition->transactions().RetryApply();
    }
  }
  const UnsyncedPartitions::Applied closed = closed_.List();
  if (behind.empty() && closed.empty()) {
    return;
  }
  if (const Status synced = options_.volumes.Sync(); !synced) {
    // The kernel may have dropped what it could not write, and will not say so twice. The next
    // start finds what is missing in the log.
    env_.logger.Fail("sync of objects failed, ending", {{"reason", synced.error().ToString()}});
    std::abort();
  }
  rounds_.Add();
  if (const Status noted = closed_.Synced(closed); !noted) {
    env_.logger.Warn("durable objects of closed partitions not noted",
                     {{"reason", noted.error().ToString()}});
  }
  for (const Behind& one : behind) {
    // A pack on the disk may have objects of an entry whose apply has not ended. The record must not
    // stop short of it: a start drops packs that go beyond the record.
    if (one.partition->transactions().status().applied < one.flushed) {
      continue;  // The next round does it.
    }
    const Status noted = one.partition->transactions().ObjectsDurable(one.flushed);
    if (!noted && noted.error().code() != Code::kUnavailable) {  // Unless it was closed meanwhile.
      env_.logger.Warn("durable objects not noted", {{"partition", one.partition->id().value},
                                                     {"lsn", one.flushed.value},
                                                     {"reason", noted.error().ToString()}});
    }
  }
}

void ObjectSyncer::SyncNow() {
  env::AwaitOn(*strand_, [this] {
    strand_->AssertCurrent();
    Sync();
  });
}

void ObjectSyncer::Stop() {
  env::AwaitOn(*strand_, [this] {
    strand_->AssertCurrent();
    stopping_ = true;
    timer_.reset();
  });
}

}  // namespace quorate::cluster
