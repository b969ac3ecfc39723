#include "query/browse/safe_html.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <gumbo.h>

#include <map>
#include <span>
#include <utility>
#include <vector>

#include "base/percent.h"
#include "query/browse/document_links.h"
#include "query/common/repo.h"
#include "query/files/decoding.h"

namespace quorate::query {
namespace {

// None of these changes how a browser reads the text within it. So escaped text stays text, even if the browser builds
// another tree than Gumbo.
constexpr std::string_view kKeptElements =
    " a abbr b blockquote br caption cite code dd del details div dl dt em figcaption figure h1 h2 "
    "h3 h4 h5 h6 hr i ins kbd li mark ol p pre q s samp small span strike strong sub summary sup "
    "table tbody td tfoot th thead tr tt u ul var wbr ";
// These lose their content too. All others lose only their tags.
constexpr std::string_view kDroppedElements =
    " iframe math noembed noframes noscript plaintext script select style svg template textarea "
    "title xmp ";
constexpr std::string_view kKeptAttributes =
    " align alt colspan dir height open rowspan start title valign width ";
// Keeps the ids of a document apart from those of the page that shows it.
constexpr std::string_view kContentIdPrefix = "user-content-";

// GitHub has the same prefix, so some documents spell it out.
std::string_view WithoutContentIdPrefix(std::string_view id) {
  return id.substr(id.starts_with(kContentIdPrefix) ? kContentIdPrefix.size() : 0);
}

bool IsListedName(std::string_view list, std::string_view name) {
  return !name.contains(' ') && list.contains(fmt::format(" {} ", name));
}

std::string_view HtmlAttributeOf(const GumboElement& element, const char* name) {
  const GumboAttribute* const found = gumbo_get_attribute(&element.attributes, name);
  return found != nullptr ? found->value : "";
}

// Empty if the value is.
std::string HtmlAttribute(std::string_view name, std::string_view value) {
  return value.empty() ? "" : fmt::format(" {}=\"{}\"", name, EscapeHtml(value));
}

std::string TargetAttributes(const LinkTarget& target) {
  if (!target.url.empty()) {
    return HtmlAttribute("href", target.url) + HtmlAttribute("rel", "nofollow noreferrer");
  }
  return (target.path ? fmt::format(" data-path=\"{}\"", PercentEncode(*target.path, "/")) : "") +
         HtmlAttribute("data-fragment", WithoutContentIdPrefix(target.fragment));
}

std::string_view ClassOfElement(const GumboElement& element) {
  if (element.tag == GUMBO_TAG_LI && element.children.length > 0) {
    const auto& first = *static_cast<const GumboNode*>(element.children.data[0]);
    const bool is_task = first.type == GUMBO_NODE_ELEMENT && first.v.element.tag == GUMBO_TAG_INPUT;
    return is_task ? "task-list-item" : "";
  }
  const std::string_view given = HtmlAttributeOf(element, "class");
  const bool is_language = element.tag == GUMBO_TAG_CODE && given.starts_with("language-");
  return is_language ? given.substr(0, given.find_first_of(" \t\n\f\r,{")) : "";
}

std::string KeptAttributes(const GumboElement& element) {
  std::string text;
  for (const void* const item : std::span(element.attributes.data, element.attributes.length)) {
    const auto& attribute = *static_cast<const GumboAttribute*>(item);
    if (IsListedName(kKeptAttributes, attribute.name)) {
      text += fmt::format(" {}=\"{}\"", attribute.name, EscapeHtml(attribute.value));
    }
  }
  return text + HtmlAttribute("class", ClassOfElement(element));
}

// Prose such as "git tag <title>" would hide the rest of the document. Such a tag without an end becomes text.
std::string WithoutUnclosedTags(std::string_view html) {
  const std::string lower = absl::AsciiStrToLower(std::string(html));
  std::vector<bool> is_unclosed(html.size());
  for (std::string_view names = kDroppedElements.substr(1); !names.empty();) {
    const std::string name(TakeLine(names, ' '));
    std::vector<std::size_t> starts;  // An end tag belongs to the nearest one.
    for (std::size_t at = lower.find(name); at != std::string::npos;
         at = lower.find(name, at + 1)) {
      const std::string_view before = html.substr(0, at);
      if (before.ends_with('<')) {
        starts.push_back(at - 1);
      } else if (before.ends_with("</") && !starts.empty()) {
        starts.pop_back();
      }
    }
    for (const std::size_t at : starts) {
      is_unclosed[at] = true;
    }
  }
  std::string text;
  for (std::size_t i = 0; i < html.size(); ++i) {
    text += is_unclosed[i] ? "&lt;" : html.substr(i, 1);
  }
  return text;
}

class SafeHtmlWriter {
 public:
  explicit SafeHtmlWriter(std::string_view folder) : folder_(folder) {}

  std::optional<std::string> Write(const GumboNode& root) {
    constexpr std::size_t kDepthMax = 100;
    Enter(root);
    while (!open_.empty() && open_.size() <= kDepthMax && html_.size() <= kHtmlBytesMax) {
      Open& open = open_.back();
      if (open.entered == open.children.size()) {
        Leave();
      } else {
        Enter(*static_cast<const GumboNode*>(open.children[open.entered++]));
      }
    }
    return open_.empty() ? std::optional(std::move(html_)) : std::nullopt;
  }

 private:
  struct Open {
    std::span<void*> children;
    std::size_t entered = 0;
    std::string_view name{};  // Empty if it gets no end tag.
    std::size_t id_at = 0;    // Where a heading gets its id in `html_`, or 0.
    std::size_t text_at = 0;  // Where its text begins in `text_`.
  };

  void Enter(const GumboNode& node) {
    if (node.type == GUMBO_NODE_TEXT || node.type == GUMBO_NODE_WHITESPACE) {
      html_ += EscapeHtml(node.v.text.text);
      text_ += node.v.text.text;
    } else if (node.type == GUMBO_NODE_ELEMENT) {
      EnterElement(node.v.element);
    }
  }

  void EnterElement(const GumboElement& element) {
    const std::string_view name = gumbo_normalized_tagname(element.tag);
    Open open{.children = {element.children.data, element.children.length}};
    if (name == "img") {
      WritePicture(element);
    } else if (name == "input" && HtmlAttributeOf(element, "type") == "checkbox") {
      const bool is_checked = gumbo_get_attribute(&element.attributes, "checked") != nullptr;
      html_ += fmt::format("<input type=\"checkbox\" disabled{}>", is_checked ? " checked" : "");
    } else if (name == "center") {
      html_ += "<div align=\"center\">";
      open.name = "div";
    } else if (IsListedName(kKeptElements, name)) {
      WriteStartTag(element, name, open);
    }
    if (!IsListedName(kDroppedElements, name)) {
      open_.push_back(open);
    }
  }

  void WriteStartTag(const GumboElement& element, std::string_view name, Open& open) {
    html_.append("<").append(name).append(KeptAttributes(element));
    std::string_view id = HtmlAttributeOf(element, "id");
    if (name == "a") {
      html_ += TargetAttributes(ResolveDocumentLink(HtmlAttributeOf(element, "href"), folder_));
      id = id.empty() ? HtmlAttributeOf(element, "name") : id;
      open_links_ += 1;
    }
    // Decoded like the fragment of a link: cmark escapes both for a footnote.
    html_ += IdAttribute(DecodeName(PercentDecodeLeniently(id)));
    open.id_at = id.empty() && IsListedName(" h1 h2 h3 h4 h5 h6 ", name) ? html_.size() : 0;
    open.text_at = text_.size();
    open.name = IsListedName(" br hr wbr ", name) ? "" : name;
    html_ += '>';
  }

  void Leave() {
    const Open& open = open_.back();
    if (open.id_at != 0) {
      html_.insert(open.id_at, IdAttribute(SlugOfHeading(text_.substr(open.text_at))));
    }
    html_ += open.name.empty() ? "" : fmt::format("</{}>", open.name);
    open_links_ -= open.name == "a" ? 1 : 0;
    open_.pop_back();
  }

  // Loading a picture from elsewhere would report each reader to that site.
  void WritePicture(const GumboElement& element) {
    const LinkTarget target = ResolveDocumentLink(HtmlAttributeOf(element, "src"), folder_);
    if (target.path) {
      html_ += fmt::format("<img{}{}>", KeptAttributes(element), TargetAttributes(target));
      return;
    }
    const std::string_view alt = HtmlAttributeOf(element, "alt");
    const bool is_link = open_links_ == 0 && !target.url.empty();
    html_ += fmt::format("<{0} class=\"remote-picture\"{1}>{2}</{0}>", is_link ? "a" : "span",
                         is_link ? TargetAttributes(target) : "",
                         EscapeHtml(alt.empty() ? "picture" : alt));
  }

  // A repeated name gets "-1", "-2" and so on.
  std::string IdAttribute(std::string_view id) {
    const std::string name(WithoutContentIdPrefix(id));
    if (name.empty()) {
      return "";
    }
    std::string unique = name;
    while (!repeats_.try_emplace(unique).second) {
      unique = fmt::format("{}-{}", name, ++repeats_[name]);
    }
    return HtmlAttribute("id", std::string(kContentIdPrefix) + unique);
  }

  const std::string_view folder_;
  std::vector<Open> open_;
  int open_links_ = 0;
  std::map<std::string, int> repeats_;
  std::string html_;
  std::string text_;  // The same without tags.
};

}  // namespace

std::string EscapeHtml(std::string_view text) {
  std::string escaped;
  for (const char& c : text) {
    escaped += c == '&'   ? "&amp;"
               : c == '<' ? "&lt;"
               : c == '>' ? "&gt;"
               : c == '"' ? "&quot;"
                          : std::string_view(&c, 1);
  }
  return escaped;
}

std::optional<std::string> MakeHtmlSafe(std::string_view html, std::string_view folder) {
  const std::string document = "<!DOCTYPE html><body>" + WithoutUnclosedTags(html);
  GumboOptions options = kGumboDefaultOptions;
  options.max_errors = 0;  // Each would keep a copy of all open tags.
  GumboOutput* const parsed = gumbo_parse_with_options(&options, document.data(), document.size());
  std::optional<std::string> safe = SafeHtmlWriter(folder).Write(*parsed->root);
  gumbo_destroy_output(&options, parsed);
  return safe;
}

}  // namespace quorate::query
