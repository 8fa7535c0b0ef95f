// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/request_checks.h"
#include "agent/containers/service/syntax.h"
#include "shared/protocol/api/json_lines.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

using namespace containers;

/// Whatever a parser accepts must be safe for a runtime, and must parse to itself.
QString fieldComplaint(const QString &text)
{
    if (const auto volume = parseVolume(text)) {
        const QString paths = u'/' + volume->source + u'/' + volume->target + u'/';
        const auto again =
            parseVolume(volume->source + u':' + volume->target + (volume->readOnly ? ":ro" : ""));
        if (paths.contains(u"/../") || paths.contains(QChar()) || !again || *again != *volume)
            return "an accepted volume is not canonical";
    }
    if (const auto port = parsePort(text)) {
        const auto again = parsePort(port->text().replace("->", ":"));
        if (!again || *again != *port)
            return "an accepted port does not parse to itself";
    }
    if (const auto variable = parseEnvironment(text);
        variable && variable->name + u'=' + variable->value != text)
        return "an accepted variable has changed";
    if (checkedRun({.image = text, .user = text}) && !checkName(generatedName(text, "0"), {}))
        return "a generated name is invalid";
    return {};
}

Finding checkContainerRequest(const QByteArray &input)
{
    const QString text = QString::fromUtf8(input);
    Finding finding{fieldComplaint(text), {}};
    for (const bool accepted :
         {bool(parseVolume(text)), bool(parsePort(text)), bool(parseEnvironment(text)),
          bool(parseUser(text))})
        finding.way += accepted ? '1' : '0';
    const auto lines = api::JsonLineReader().feed(input);
    finding.way += lines ? QByteArray::number(std::min<qsizetype>(lines->size(), 3))
                         : lines.error().message.toUtf8();
    const auto echoed = api::JsonLineReader().feed(api::toJsonLine(api::ContainerInput{input}));
    if (input.size() <= api::kJsonLineChunkBytes &&
        (!echoed || api::fromCbor<api::ContainerInput>(echoed->value(0))->data != input))
        finding.complaint = "a JSON line has changed its bytes";
    return finding;
}

QByteArrayList containerRequestSeeds()
{
    return {
        "/srv/../data:/var//lib:ro",
        "cache:/cache",
        "127.0.0.1:8080:80/udp",
        "NAME=a=b",
        "nobody:65534",
        "example.org:5000/web:1@sha256:00",
        "{\"data\":{\"base64\":\"/w==\"},\"close\":true}\n{\"columns\":80,\"rows\":24}\n"};
}

} // namespace

Target containerRequestTarget()
{
    return {"container-request", containerRequestSeeds, checkContainerRequest};
}

} // namespace qd::fuzz
