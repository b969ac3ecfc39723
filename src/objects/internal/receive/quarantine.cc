#include "objects/internal/receive/quarantine.h"

#include "base/bytes.h"

namespace quorate::objects::internal {
namespace {

// Returns a name that is unique among the quarantines and cannot be guessed.
std::string RandomName(env::Random& random) {
  std::string raw;
  AppendBigEndian64(raw, random.Next());
  AppendBigEndian64(raw, random.Next());
  return HexEncode(raw);
}

}  // namespace

Result<std::unique_ptr<Quarantine>> Quarantine::Create(StoreContext& context) {
  std::unique_ptr<Quarantine> self(
      new Quarantine(context, context.incoming() + "/" + RandomName(context.random)));
  QUORATE_TRY(context.Prepare());
  QUORATE_TRY(context.files.CreateDirectories(self->objects() + "/pack"));
  return self;
}

Quarantine::~Quarantine() {
  // If this fails, the next ObjectStore::Open() removes the directory.
  static_cast<void>(context_.files.RemoveAll(directory_));
}

void Quarantine::Open(Contents contents) {
  contents_ = std::move(contents);
  packed_ = std::make_unique<PackedObjects>(objects() + "/pack", context_.format, context_.files,
                                            *context_.cache);
  reader_ = std::make_unique<ObjectReader>(nullptr, nullptr, *packed_, nullptr);
}

}  // namespace quorate::objects::internal
