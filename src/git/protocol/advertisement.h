// Renders the info/refs answers of protocol v0 and v1, the capabilities of v2, and the answer to
// v2's ls-refs.
//
// The writers append to a string of the caller. The caller may send and clear it between two calls,
// so that a million references need little memory. References are added in this order: HEAD, then
// the others in byte order of their names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "git/object/object_id.h"
#include "git/protocol/fetch_request.h"
#include "git/protocol/protocol.h"

namespace quorate::git {

struct AdvertisementOptions {
  Service service = Service::kUploadPack;
  ProtocolVersion version = ProtocolVersion::kV0;  // kV0 or kV1; see AppendV2Capabilities().
  ObjectFormat format = ObjectFormat::kSha1;
  std::string agent{};               // "quorate/0.1.0".
  std::string session_id{};          // Not advertised if empty.
  std::string head_symref_target{};  // Of a symbolic HEAD that resolves. Empty: detached or unborn.
  bool service_header = true;        // "# service=..." first, as smart HTTP wants it.
  bool stateless = true;             // HTTP: offers no-done to upload-pack clients.
  // Offered to receive-pack clients.
  bool atomic = true;
  bool push_options = true;
  bool any_format_if_empty =
      false;  // Without references, the other object format follows `format`.
  // Offered to upload-pack clients: filters, and wants of objects that are not advertised.
  bool filter = true;
  bool tip_in_want = true;  // Of hidden references.
  bool reachable_in_want = true;
};

// Appends the lines of one reference in a v0 or v1 advertisement, without capabilities.
void AppendAdvertisedRef(Service service, const AdvertisedRef& ref, std::string& out);

// The v0 or v1 advertisement. As in Git, only upload-pack clients get HEAD and the peeled ids of
// tags. A reference whose id is zero is left out.
class AdvertisementWriter {
 public:
  // Appends everything before the references. `out` must outlive the writer.
  AdvertisementWriter(AdvertisementOptions options, std::string& out);

  void Add(const AdvertisedRef& ref);
  // Adds references that AppendAdvertisedRef() has rendered.
  void AddLines(std::string_view lines);
  // Ends the part that depends on the capabilities. The caller appends further lines, if any were added, and a flush.
  void FinishHead();
  // Appends the flush, and before it the line of an empty repository if no reference was added.
  // Call it once.
  void Finish();

 private:
  void AddFirstLine(std::string_view line, bool is_empty);
  std::string Capabilities(bool is_empty) const;
  std::string UploadPackCapabilities() const;
  std::string ReceivePackCapabilities() const;

  const AdvertisementOptions options_;
  std::string& out_;
  bool first_ = true;  // The line with the capabilities is not written yet.
};

struct V2CapabilityOptions {
  ObjectFormat format = ObjectFormat::kSha1;
  std::string agent{};
  std::string session_id{};     // Not advertised if empty.
  bool service_header = false;  // Optional in v2; Git's own server leaves it out.
  bool unborn = true;
  bool filter = true;
  bool object_info = true;
};

// Appends the v2 answer to info/refs for upload-pack. v2 has no push, so answer receive-pack in v0.
void AppendV2Capabilities(std::string& out, const V2CapabilityOptions& options);

// The response to ls-refs. It omits references that match no prefix of the request. The caller may
// therefore add every reference, but saves work by adding only those of MergedPrefixes().
class LsRefsWriter {
 public:
  // Both must outlive the writer.
  LsRefsWriter(const LsRefsRequest& request, std::string& out) : request_(request), out_(out) {}

  // Omits a reference with a zero id, unless it is an unborn HEAD and the client asked for that.
  void Add(const AdvertisedRef& ref);
  void Finish();

 private:
  bool Matches(std::string_view name) const;

  const LsRefsRequest& request_;
  std::string& out_;
  std::vector<std::string> merged_ = MergedPrefixes(request_);
};

}  // namespace quorate::git
