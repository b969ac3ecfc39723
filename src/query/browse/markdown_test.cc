#include "query/browse/markdown.h"

#include <gtest/gtest.h>

#include "query/browse/safe_html.h"

namespace quorate::query {
namespace {

std::string Rendered(std::string_view text) {
  std::string html = MarkdownToHtml(text, "docs").value_or("refused");
  std::erase(html, '\n');
  return html;
}

TEST(MarkdownTest, HasTheExtensionsOfGitHub) {
  EXPECT_EQ(Rendered("|a|\n|-:|\n|~~b~~|\n"),
            R"(<table><thead><tr><th align="right">a</th></tr></thead>)"
            R"(<tbody><tr><td align="right"><del>b</del></td></tr></tbody></table>)");
  EXPECT_EQ(
      Rendered("- [x] a"),
      R"(<ul><li class="task-list-item"><input type="checkbox" disabled checked> a</li></ul>)");
  EXPECT_EQ(Rendered("```rust,ignore\n<b>\n```"),
            R"(<pre><code class="language-rust">&lt;b&gt;</code></pre>)");
  EXPECT_NE(Rendered("a[^1]\n\n[^1]: b").find(R"(<li id="user-content-fn-1">)"), std::string::npos);
  EXPECT_EQ(Rendered(""), "");
}

TEST(MarkdownTest, AFootnoteMayHaveAnyLabel) {
  const std::string html = Rendered("a[^größe]\n\n[^größe]: b");
  for (const std::string target : {"fn-größe\"", "fnref-größe\""}) {
    EXPECT_NE(html.find("data-fragment=\"" + target), std::string::npos) << html;
    EXPECT_NE(html.find("id=\"user-content-" + target), std::string::npos) << html;
  }
}

TEST(MarkdownTest, FrontMatterIsCode) {
  EXPECT_EQ(Rendered("---\r\na: <b>\r\n---\r\nc"),
            R"(<pre><code class="language-yaml">a: &lt;b&gt;</code></pre><p>c</p>)");
  EXPECT_EQ(Rendered("---\n\na\n\n---"), "<hr><p>a</p><hr>");
  EXPECT_EQ(Rendered("---\na"), "<hr><p>a</p>");
}

TEST(MarkdownTest, HeadingsHaveUniqueIds) {
  EXPECT_EQ(Rendered("# Über `a_b` & C!"),
            R"(<h1 id="user-content-über-a_b--c">Über <code>a_b</code> &amp; C!</h1>)");
  EXPECT_EQ(Rendered("# a\n# a"),
            R"(<h1 id="user-content-a">a</h1><h1 id="user-content-a-1">a</h1>)");
  EXPECT_EQ(Rendered("<a name=top></a>"), R"(<p><a id="user-content-top"></a></p>)");
}

TEST(MarkdownTest, LinksToSectionsFindTheirIds) {
  EXPECT_EQ(Rendered("<a id=user-content-a></a>[b](#user-content-a)[c](#)"),
            R"(<p><a id="user-content-a"></a><a data-fragment="a">b</a>)"
            R"(<a data-fragment="top">c</a></p>)");
  EXPECT_EQ(Rendered("# e\u0301"), "<h1 id=\"user-content-e\u0301\">e\u0301</h1>");
}

TEST(MarkdownTest, LinksAreResolvedInTheRepository) {
  EXPECT_EQ(Rendered("[a](<./b c.md?x=1#ü>)"),
            R"(<p><a data-path="docs/b%20c.md" data-fragment="ü">a</a></p>)");
  EXPECT_EQ(
      Rendered("[a](/src/)[b](..)[c](../..)[d](#e:f)"),
      R"(<p><a data-path="src">a</a><a data-path="">b</a><a>c</a><a data-fragment="e:f">d</a></p>)");
}

TEST(MarkdownTest, NoPictureIsLoadedFromElsewhere) {
  EXPECT_EQ(
      Rendered("![a](//x.example/b)"),
      R"(<p><a class="remote-picture" href="https://x.example/b" rel="nofollow noreferrer">a</a></p>)");
  EXPECT_EQ(Rendered("[![a](https://x.example/b)](#c)"),
            R"(<p><a data-fragment="c"><span class="remote-picture">a</span></a></p>)");
}

TEST(MarkdownTest, KeepsTheHtmlOfRealDocuments) {
  EXPECT_EQ(Rendered("<P ALIGN=center><picture><source srcset=a><img src=../b.png "
                     "width=9></picture><br/><!-- c --></div>"),
            R"(<p align="center"><img width="9" data-path="b.png"><br></p>)");
  EXPECT_EQ(Rendered("<details open><summary>a</summary>\n\n*b*"),
            R"(<details open=""><summary>a</summary><p><em>b</em></p></details>)");
  EXPECT_EQ(Rendered("a <title> b\n\nc"), "<p>a &lt;title&gt; b</p><p>c</p>");
}

TEST(MarkdownTest, ATagInProseHidesNoText) {
  EXPECT_EQ(Rendered("a <title> b\n\nc <svg><title>icon</title></svg>"),
            "<p>a &lt;title&gt; b</p><p>c </p>");
  EXPECT_EQ(Rendered("a <style> b </style>"), "<p>a &lt;style&gt; b &lt;/style&gt;</p>");
  EXPECT_EQ(Rendered("a <template> b <template>c</template>"), "<p>a &lt;template&gt; b </p>");
}

TEST(MarkdownTest, LinksRunNothing) {
  for (const char* const link :
       {"[a](javascript:x)", "[a](JaVa&#83;cript&colon;x)", "[a](data:text/html,x)",
        "<a href=' java&#9;script:x'>a</a>", "<a href='&#1;javascript://x'>a</a>",
        "<a onclick=x style=y class=z data-path=.. target=t>a</a>"}) {
    EXPECT_EQ(Rendered(link), "<p><a>a</a></p>") << link;
  }
}

TEST(MarkdownTest, HtmlRunsNothing) {
  for (const char* const html :
       {"<script>x</script>", "<style>x</style>", "<svg onload=x><a>y</a></svg>",
        "<iframe srcdoc=x></iframe>", "<form action=x><input name=y><button></button></form>",
        "<base href=x><meta http-equiv=refresh><link href=x><embed src=x><object data=x>",
        "<body onload=x>", "<template><img src=x></template>", "<math><mi>x</mi></math>"}) {
    EXPECT_EQ(MakeHtmlSafe(html, ""), "") << html;
  }
  EXPECT_EQ(MakeHtmlSafe("<img src=x onerror=y alt='\"><b>'>", ""),
            R"(<img alt="&quot;&gt;&lt;b&gt;" data-path="x">)");
}

TEST(MarkdownTest, RefusesDeepAndLongResults) {
  EXPECT_EQ(Rendered(std::string(101, '>') + "a"), "refused");
  EXPECT_EQ(Rendered(std::string(kHtmlBytesMax / 5, '"')), "refused");
}

}  // namespace
}  // namespace quorate::query
