// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/confd_files.h"
#include "agent/network/balancer/engine/routing_table.h"
#include "agent/network/balancer/engine/template_renderer.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

Finding readBalancerInput(const QByteArray &input)
{
    using namespace balancer;
    const QString text = QString::fromUtf8(input);
    if (input.startsWith('[')) {
        const auto resource = parseTemplateResource(input);
        return {{}, resource ? "resource" : resource.error().text().right(10).toUtf8()};
    }
    if (input.startsWith("{\"")) {
        const RoutingTable table = buildRoutingTable(
            {{"/backends/b/backend", text},
             {"/backends/b/servers/s", text},
             {"/frontends/f/frontend", text}});
        const bool isFound =
            table.find({"GET", "a.b:80", "/a/1", [](const QByteArray &) { return "x"; }});
        return {{}, table.problems.join(u' ').right(16).toUtf8() + (isFound ? "+" : "")};
    }
    const auto output =
        renderTemplate(text, confdFunctions({{"/a/b", R"({"c": [1, 2.5]})"}, {"/a/d/e", "x:y"}}));
    if (!output && !output.error().message.startsWith("line "))
        return {"an error names no line: " + output.error().text(), {}};
    if (output && !text.contains("{{") && *output != text)
        return {"plain text was changed", {}};
    return {{}, output ? "rendered" : output.error().text().section(u':', 1).left(12).toUtf8()};
}

QByteArrayList balancerSeeds()
{
    return {
        QByteArray(R"(a {{- range $i, $p := gets "/a/*"}}{{$d := json .Value}})"
                   R"({{index $d.c 1 | printf "%05.1f"}}{{else}}-{{end -}} b)"),
        QByteArray(R"({{define "t"}}{{if and . (lt (len .) 3)}}{{slice . 1}})"
                   R"({{else if eq 1 2}}{{end}}{{end}}{{template "t" split (getv "/a/d/e") ":"}})"),
        QByteArray(R"({{/* c */}}{{with map "k" (seq 1 3)}}{{range .k}}{{div 6 .}}{{break}}{{end}})"
                   R"({{end}}{{replace `a` "\u00e9" "b" -1}})"),
        "[template]\nsrc = \"a\"\ndest = \"b\"\nkeys = [\"/a\"]\nmode = \"0644\"\nuid = 1\n",
        QByteArray(
            R"j({"Type":"http","BackendId":"b","URL":"http://a:1",)j"
            R"j("Route":"Host(`<x>.b`) && Path(\"/a/<int:n>\") && HeaderRegexp(`A`, `x+`)"})j"),
        R"({"Type":"http","Settings":{"Timeouts":{"Read":"1m2.5s"}}})"};
}

} // namespace

Target balancerTarget()
{
    return {"balancer", balancerSeeds, readBalancerInput};
}

} // namespace qd::fuzz
