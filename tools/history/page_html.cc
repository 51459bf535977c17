#include "tools/history/page_html.h"

#include <fmt/format.h>

namespace varve {

// The files in page/, embedded.
std::string_view report_page_css();
std::string_view report_parts_js();
std::string_view report_timeline_js();
std::string_view report_overview_js();
std::string_view report_records_js();
std::string_view report_browser_js();

namespace {

constexpr char kDocument[] = R"(<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src data:;
      style-src 'unsafe-inline'; script-src 'unsafe-inline'; connect-src 'self'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Varve</title>
<link rel="icon" href="data:,">
<style>
{}</style>
</head>
<body>
<header><div id="heading" class="row spread"></div><nav id="tabs"></nav></header>
<main id="view"><noscript>This page needs JavaScript.</noscript></main>
<script>
{}{}{}{}
</script>
</body>
</html>
)";

std::string document_with(std::string_view script) {
  return fmt::format(kDocument, report_page_css(), report_parts_js(), report_timeline_js(),
                     report_overview_js(), script);
}

}  // namespace

std::string report_html(std::string_view json) {
  std::string script = "startReport(";
  for (const char c : json) {
    // In JSON "<" stands only within texts. As it is, it could end the script element.
    if (c == '<')
      script += "\\u003c";
    else
      script += c;
  }
  return document_with(script + ");");
}

std::string browser_html() {
  return document_with(
      fmt::format("{}{}startBrowser();", report_records_js(), report_browser_js()));
}

}  // namespace varve
