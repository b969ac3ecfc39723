#include "git/protocol/push_request.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/text.h"
#include "git/protocol/protocol.h"

namespace quorate::git {

namespace {

constexpr std::string_view kShallow = "shallow ";

Error UnexpectedLine(std::string_view expected, std::string_view line) {
  return Error(Code::kInvalidArgument, "protocol error: expected " + std::string(expected) +
                                           ", got '" + Printable(line) + "'");
}

Error MoreThan(std::size_t limit, std::string_view what) {
  return Error(Code::kResourceExhausted,
               "more than " + std::to_string(limit) + " " + std::string(what));
}

}  // namespace

bool PushRequest::expects_pack() const {
  return std::any_of(commands.begin(), commands.end(),
                     [](const PushCommand& command) { return !command.deletes(); });
}

PushRequestParser::PushRequestParser(PushRequestLimits limits) : limits_(limits) {
}

Status PushRequestParser::Feed(std::string_view& input) {
  while (!complete()) {
    const std::size_t before = input.size();
    const std::optional<Packet> packet = QUORATE_TRY(decoder_.Next(input));
    head_bytes_ += before - input.size();
    if (head_bytes_ > 2 * limits_.head_bytes_max) {
      return MoreThan(limits_.head_bytes_max, "bytes of commands in one push");
    }
    if (head_bytes_ > limits_.head_bytes_max) {
      QUORATE_TRY(Refuse(MoreThan(limits_.head_bytes_max, "bytes of commands in one push")));
    }
    if (!packet) {
      return Ok();
    }
    QUORATE_TRY(OnPacket(*packet));
  }
  return Ok();
}

Status PushRequestParser::Finish() const {
  if (!complete()) {
    return Error(Code::kInvalidArgument, "the push request ends within its commands");
  }
  return Ok();
}

Status PushRequestParser::OnPacket(const Packet& packet) {
  switch (packet.kind) {
    case Packet::Kind::kData:
      return state_ == State::kCommands ? OnHeadLine(WithoutNewline(packet.payload))
                                        : OnPushOption(WithoutNewline(packet.payload));
    case Packet::Kind::kFlush: {
      const bool asks = !request_.commands.empty() || request_.refusal;
      const bool options_follow =
          state_ == State::kCommands && asks && request_.capabilities.push_options;
      state_ = options_follow ? State::kPushOptions : State::kComplete;
      refs_seen_.clear();
      return Ok();
    }
    case Packet::Kind::kDelimiter:
    case Packet::Kind::kResponseEnd:
      break;
  }
  return Error(Code::kInvalidArgument, "protocol error: unexpected special packet in a push");
}

Status PushRequestParser::OnHeadLine(std::string_view line) {
  // As in Git, a line is a C string, and capabilities follow its NUL.
  const std::size_t text_size = std::min(line.find('\0'), line.size());
  const std::string_view text = line.substr(0, text_size);
  if (text.starts_with(kShallow)) {
    return request_.refusal ? Ok() : OnShallow(text.substr(kShallow.size()));
  }
  if (text_size < line.size()) {
    QUORATE_TRY(OnCapabilities(line.substr(text_size + 1)));
  }
  if (text == "push-cert") {
    return Refuse(Error(Code::kInvalidArgument, "signed pushes are not supported"));
  }
  if (request_.refusal) {  // In an unknown object format, the ids have another length.
    KeepName(text);
    return Ok();
  }
  return OnCommand(text);
}

Status PushRequestParser::Refuse(Error reason) {
  if (!request_.refusal) {
    request_.refusal = std::move(reason);
  }
  return Ok();
}

// Parses "OLD NEW NAME" in any object format. Other lines belong to a push certificate.
void PushRequestParser::KeepName(std::string_view command) {
  const std::size_t id_size = std::min(command.find(' '), command.size());
  const bool has_name = id_size >= HexSize(ObjectFormat::kSha1) &&
                        command.size() > 2 * id_size + 2 && command[2 * id_size + 1] == ' ';
  const std::string_view name = has_name ? command.substr(2 * id_size + 2) : std::string_view();
  if (name.empty() || name.size() > limits_.ref_name_bytes_max ||
      request_.commands.size() >= limits_.commands_max || head_bytes_ > limits_.head_bytes_max) {
    return;
  }
  const ObjectId none = ObjectId::Zero(request_.format.value_or(ObjectFormat::kSha1));
  request_.commands.push_back({.old_id = none, .new_id = none, .ref = std::string(name)});
}

// `line` begins with an id. Shallow lines precede the capabilities, and libgit2 names no format.
ObjectFormat PushRequestParser::FormatOf(std::string_view line) {
  if (!request_.format) {
    const bool is_long = line.substr(0, line.find(' ')).size() == HexSize(ObjectFormat::kSha256);
    request_.format = is_long ? ObjectFormat::kSha256 : ObjectFormat::kSha1;
  }
  return *request_.format;
}

Status PushRequestParser::OnShallow(std::string_view id) {
  const std::optional<ObjectId> parsed = ObjectId::FromHex(FormatOf(id), id);
  if (!parsed) {
    return UnexpectedLine("shallow id", id);
  }
  if (request_.shallow.size() >= limits_.commands_max) {
    return Refuse(MoreThan(limits_.commands_max, "shallow lines in one push"));
  }
  request_.shallow.push_back(*parsed);
  return Ok();
}

Status PushRequestParser::OnCommand(std::string_view line) {
  const ObjectFormat format = FormatOf(line);
  std::string_view rest = line;
  const std::optional<ObjectId> old_id = TakeHexId(format, rest, ' ');
  if (!old_id) {
    return UnexpectedLine("old/new/ref", line);
  }
  const std::optional<ObjectId> new_id = TakeHexId(format, rest, ' ');
  if (!new_id) {
    return UnexpectedLine("old/new/ref", line);
  }
  if (rest.size() > limits_.ref_name_bytes_max) {
    return Refuse(MoreThan(limits_.ref_name_bytes_max,
                           "bytes in the ref name '" + Printable(rest, 40) + "...'"));
  }
  if (request_.commands.size() >= limits_.commands_max) {
    return Refuse(MoreThan(limits_.commands_max, "references in one push"));
  }
  PushCommand command{.old_id = *old_id, .new_id = *new_id, .ref = std::string(rest)};
  command.repeats = !refs_seen_.insert(command.ref).second;
  request_.commands.push_back(std::move(command));
  return Ok();
}

Status PushRequestParser::OnCapabilities(std::string_view list) {
  PushCapabilities& known = request_.capabilities;
  std::optional<std::string_view> format_name;
  while (!list.empty()) {
    std::string_view value = TakeLine(list, ' ');
    const std::string_view key = TakeLine(value, '=');
    known.report_status |= key == "report-status" || key == "report-status-v2";
    known.side_band_64k |= key == "side-band-64k";
    known.atomic |= key == "atomic";
    known.quiet |= key == "quiet";
    known.push_options |= key == "push-options";
    if (key == "agent") {
      known.agent = SanitizedToken(value);
    } else if (key == "session-id") {
      known.session_id = SanitizedToken(value);
    } else if (key == "object-format") {
      format_name = value;
    }
  }
  return format_name ? OnFormatName(*format_name) : Ok();
}

Status PushRequestParser::OnFormatName(std::string_view name) {
  const std::optional<ObjectFormat> named = ParseFormatName(name);
  if (!named) {
    return Refuse(
        Error(Code::kInvalidArgument, "unsupported object format '" + Printable(name) + "'"));
  }
  if (request_.format.value_or(*named) != *named) {
    return UnexpectedLine("the object format of the earlier ids", name);
  }
  request_.format = named;
  return Ok();
}

Status PushRequestParser::OnPushOption(std::string_view option) {
  if (request_.refusal) {
    return Ok();
  }
  if (option.size() > limits_.push_option_bytes_max) {
    return Refuse(MoreThan(limits_.push_option_bytes_max, "bytes in one push option"));
  }
  if (request_.push_options.size() >= limits_.push_options_max) {
    return Refuse(MoreThan(limits_.push_options_max, "push options in one push"));
  }
  request_.push_options.emplace_back(option);
  return Ok();
}

}  // namespace quorate::git
