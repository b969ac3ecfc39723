#include "git/protocol/advertisement.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "git/protocol/pkt_line.h"

namespace quorate::git {

namespace {

// An id, a name of 1024 bytes, capabilities and another such name fit a packet many times over.
constexpr std::size_t kNameBytesMax = 16 << 10;

constexpr std::string_view kUploadPackCapabilities =
    "multi_ack thin-pack side-band side-band-64k ofs-delta shallow deepen-since deepen-not "
    "deepen-relative no-progress include-tag multi_ack_detailed";
constexpr std::string_view kReceivePackCapabilities =
    "report-status report-status-v2 delete-refs side-band-64k quiet";

void AppendServiceHeader(std::string& out, Service service) {
  std::string line = "# service=";
  line.append(ServiceName(service));
  line.push_back('\n');
  AppendPacket(out, line);
  AppendFlush(out);
}

// Writes the packet's length in front of what was appended to `out` since `begin`.
void FillLength(std::string& out, std::size_t begin) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  const std::size_t length = out.size() - begin;
  QUORATE_CHECK(length <= kPktLineBytesMax);
  for (std::size_t i = 0; i < 4; ++i) {
    out[begin + i] = kDigits[length >> (12 - 4 * i) & 15];
  }
}

void AppendRefLine(const ObjectId& id, std::string_view name, std::string_view end,
                   std::string& out) {
  const std::size_t begin = out.size();
  out.append("0000");
  AppendHex(out, id);
  out.push_back(' ');
  out.append(name);
  out.append(end);
  FillLength(out, begin);
}

}  // namespace

void AppendAdvertisedRef(Service service, const AdvertisedRef& ref, std::string& out) {
  QUORATE_CHECK(ref.name.size() <= kNameBytesMax);
  const bool upload = service == Service::kUploadPack;
  if (ref.id.IsZero() || (!upload && ref.name == "HEAD")) {
    return;
  }
  AppendRefLine(ref.id, ref.name, "\n", out);
  if (upload && ref.peeled) {
    AppendRefLine(*ref.peeled, ref.name, "^{}\n", out);
  }
}

AdvertisementWriter::AdvertisementWriter(AdvertisementOptions options, std::string& out)
    : options_(std::move(options)), out_(out) {
  QUORATE_CHECK(options_.version != ProtocolVersion::kV2);
  if (options_.service_header) {
    AppendServiceHeader(out_, options_.service);
  }
  if (options_.version == ProtocolVersion::kV1) {
    AppendPacket(out_, "version 1\n");
  }
}

void AdvertisementWriter::Add(const AdvertisedRef& ref) {
  std::string lines;
  AppendAdvertisedRef(options_.service, ref, lines);
  AddLines(lines);
}

void AdvertisementWriter::AddLines(std::string_view lines) {
  if (!lines.empty() && first_) {
    AddFirstLine(WithoutNewline(TakePacket(lines).value()->payload), /*is_empty=*/false);
  }
  out_ += lines;
}

void AdvertisementWriter::FinishHead() {
  if (first_) {
    AddFirstLine(ObjectId::Zero(options_.format).ToHex() + " capabilities^{}", /*is_empty=*/true);
  }
}

void AdvertisementWriter::Finish() {
  FinishHead();
  AppendFlush(out_);
}

void AdvertisementWriter::AddFirstLine(std::string_view line, bool is_empty) {
  first_ = false;
  AppendPacket(out_, std::string(line) + '\0' + Capabilities(is_empty) + '\n');
}

std::string AdvertisementWriter::Capabilities(bool is_empty) const {
  const bool upload = options_.service == Service::kUploadPack;
  std::string list = upload ? UploadPackCapabilities() : ReceivePackCapabilities();
  if (!options_.session_id.empty()) {
    list += " session-id=" + options_.session_id;
  }
  list.append(" object-format=").append(FormatName(options_.format));
  // Git reads the ids in the first format, and pushes in any of them. libgit2 knows only the first.
  if (is_empty && options_.any_format_if_empty) {
    const bool is_sha1 = options_.format == ObjectFormat::kSha1;
    list.append(" object-format=")
        .append(FormatName(is_sha1 ? ObjectFormat::kSha256 : ObjectFormat::kSha1));
  }
  list += " agent=" + options_.agent;
  return list;
}

std::string AdvertisementWriter::UploadPackCapabilities() const {
  std::string list(kUploadPackCapabilities);
  list += options_.tip_in_want ? " allow-tip-sha1-in-want" : "";
  list += options_.reachable_in_want ? " allow-reachable-sha1-in-want" : "";
  list += options_.stateless ? " no-done" : "";
  if (!options_.head_symref_target.empty()) {
    list += " symref=HEAD:" + options_.head_symref_target;
  }
  list += options_.filter ? " filter" : "";
  return list;
}

std::string AdvertisementWriter::ReceivePackCapabilities() const {
  std::string list(kReceivePackCapabilities);
  list += options_.atomic ? " atomic" : "";
  list += " ofs-delta";
  list += options_.push_options ? " push-options" : "";
  return list;
}

void AppendV2Capabilities(std::string& out, const V2CapabilityOptions& options) {
  if (options.service_header) {
    AppendServiceHeader(out, Service::kUploadPack);
  }
  AppendPacket(out, "version 2\n");
  AppendPacket(out, "agent=" + options.agent + "\n");
  AppendPacket(out, options.unborn ? "ls-refs=unborn\n" : "ls-refs\n");
  std::string fetch = "fetch=shallow wait-for-done";
  if (options.filter) {
    fetch += " filter";
  }
  AppendPacket(out, fetch + "\n");
  AppendPacket(out, "server-option\n");
  AppendPacket(out, "object-format=" + std::string(FormatName(options.format)) + "\n");
  if (!options.session_id.empty()) {
    AppendPacket(out, "session-id=" + options.session_id + "\n");
  }
  if (options.object_info) {
    AppendPacket(out, "object-info=size\n");  // Git asks only for the listed attributes.
  }
  AppendFlush(out);
}

void LsRefsWriter::Add(const AdvertisedRef& ref) {
  QUORATE_CHECK(ref.name.size() <= kNameBytesMax);
  QUORATE_CHECK(ref.symref_target.size() <= kNameBytesMax);
  if (!Matches(ref.name)) {
    return;
  }
  const bool unborn = ref.id.IsZero();
  if (unborn &&
      (ref.name != "HEAD" || ref.symref_target.empty() || !request_.unborn || !request_.symrefs)) {
    return;
  }
  const std::size_t begin = out_.size();
  out_.append("0000");
  if (unborn) {
    out_.append("unborn");
  } else {
    AppendHex(out_, ref.id);
  }
  out_.push_back(' ');
  out_.append(ref.name);
  if (request_.symrefs && !ref.symref_target.empty()) {
    out_.append(" symref-target:");
    out_.append(ref.symref_target);
  }
  if (request_.peel && ref.peeled && !unborn) {
    out_.append(" peeled:");
    AppendHex(out_, *ref.peeled);
  }
  out_.push_back('\n');
  FillLength(out_, begin);
}

void LsRefsWriter::Finish() {
  AppendFlush(out_);
}

// The merged prefixes are disjoint, so only the greatest that is not above the name can match.
bool LsRefsWriter::Matches(std::string_view name) const {
  const auto after = std::upper_bound(
      merged_.begin(), merged_.end(), name,
      [](std::string_view left, const std::string& right) { return left < right; });
  return after != merged_.begin() && name.starts_with(*std::prev(after));
}

}  // namespace quorate::git
