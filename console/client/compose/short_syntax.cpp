// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/loader.h"
#include "console/client/compose/merged_file.h"
#include "shared/base/string_utils.h"
#include "shared/os/paths.h"

#include <QRegularExpression>

namespace qd::compose {
namespace {

/// Splits at unquoted white space, without a shell's expansions.
Value splitCommand(Context &context, const Value &command)
{
    static const QMap<QChar, QChar> escapes{{u'n', u'\n'}, {u't', u'\t'}};
    Value words = command.make(Value::Kind::List);
    const QString &text = command.scalar;
    QChar quote;
    bool isInWord = false;
    for (qsizetype i = 0; i < text.size() && context.spend(command, isInWord ? 1 : kValueCost);
         ++i) {
        const bool isSeparator = quote.isNull() && QStringView(u" \t\r\n").contains(text[i]);
        if (!std::exchange(isInWord, !isSeparator) && isInWord)
            words.items.push_back(command.make(QString()));
        if (quote.isNull() && QStringView(u";&|<>").contains(text[i]))
            context.warn(command, "The command has a shell operator, but no shell; use sh -c");
        const bool isEscape = text[i] == u'\\' && quote != u'\'' && i + 1 < text.size();
        i += int(isEscape);
        if (isEscape)
            words.items.back().scalar += escapes.value(text[i], text[i]);
        else if (quote.isNull() ? text[i] == u'"' || text[i] == u'\'' : text[i] == quote)
            quote = quote.isNull() ? text[i] : QChar();
        else if (isInWord)
            words.items.back().scalar += text[i];
    }
    if (!quote.isNull())
        context.reject(command, "The command's closing quote is missing");
    return words;
}

void expandPorts(Context &context, Value &ports)
{
    static const QRegularExpression syntax(
        R"(^(?:(?:\[?([\da-f:.]{0,45})\]?:)?((\d{1,5})(?:-(\d{1,5}))?)?:)?)"
        R"((\d{1,5})(?:-(\d{1,5}))?(?:/(\w*))?$)");
    for (const Value &port : std::exchange(ports.items, {})) {
        if (port.kind != Value::Kind::Text) {
            ports.items.push_back(port);
            continue;
        }
        const auto match = syntax.match(port.scalar.toLower());
        const auto part = [&match](int group) { return match.captured(group).toInt(); };
        const int span = part(6) > 0 ? part(6) - part(5) : 0;
        const bool isPaired = span > 0 && part(3) > 0;
        const bool isValid =
            match.hasMatch() && span >= 0 && (!isPaired || part(4) - part(3) == span);
        context.expect(port, isValid, "[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]");
        for (int i = 0; i <= span && context.spend(port, kFileCost); ++i)
            ports.items.push_back(port.makeMap(
                {{"host_ip", match.captured(1)},
                 {"published", isPaired ? QString::number(part(3) + i) : match.captured(2)},
                 {"target", QString::number(part(5) + i)},
                 {"protocol", match.captured(7)}}));
    }
    for (Value &port : ports.items)
        port.fields.try_emplace("protocol", port.make("tcp"));
}

Value expandMount(Context &context, const Value &mount)
{
    const QStringList parts = os::splitMount(context.directory, mount.scalar);
    context.expect(mount, parts.size() <= 3 && !parts.contains(u""), "[SOURCE:]TARGET[:OPTIONS]");
    const QString source = parts.size() > 1 ? parts[0] : QString();
    Value out = mount.makeMap(
        {{"type", matchesWhole(source, "[./~].*") || os::isWindowsPath(source) ? "bind" : "volume"},
         {"source", source},
         {"target", parts.value(1, parts[0])}});
    for (const QString &option : parts.value(2).split(u',', Qt::SkipEmptyParts)) {
        if (option == u"ro")
            out.fields["read_only"] = mount.make("true");
        else if (option == u"nocopy")
            out.fields["volume"] = mount.makeMap({{"nocopy", "true"}});
        else if (matchesWhole(option, "r?(shared|slave)"))
            out.fields["bind"] = mount.makeMap({{"propagation", option}});
        else if (!matchesWhole(option, "rw|z|Z|r?private|cached|delegated|consistent"))
            context.reject(mount, "The mount option " + option + " is not supported");
    }
    return out;
}

Value listToMap(Context &context, const Value &list)
{
    Value out = list.make(Value::Kind::Map);
    for (const Value &item : list.items) {
        if (item.kind != Value::Kind::Text)
            context.reject(item, "Expected NAME or NAME=VALUE; quote an entry that has \": \"");
        const qsizetype at = item.scalar.indexOf(u'=');
        out.fields[item.scalar.left(at)] =
            at < 0 ? item.make(Value::Kind::Null) : item.make(item.scalar.mid(at + 1));
    }
    return out;
}

void expandItem(Context &context, const QString &key, Value &item, const QString &directory)
{
    const bool isShort = item.kind == Value::Kind::Text;
    const auto resolve = [&](const QString &field) {
        context.expect(item, !item[field].text().isEmpty(), "a " + field);
        item.fields[field].isRelative =
            context.flag(item[kRelativeKey]) || !item[field].text().startsWith(u'/');
        item.fields[field].scalar = context.resolve(directory, item[field].text());
    };
    if (key == u"volumes") {
        item = isShort ? expandMount(context, item) : item;
        if (item["type"].scalar == u"bind")
            resolve("source");
    } else if (key == u"env_file") {
        item = isShort ? item.makeMap({{"path", item.scalar}}) : item;
        resolve("path");
    } else if (key == u"post_start" || key == u"pre_stop") {
        if (item["command"].kind == Value::Kind::Text)
            item.fields["command"] = splitCommand(context, item["command"]);
        if (item["environment"].kind == Value::Kind::List)
            item.fields["environment"] = listToMap(context, item["environment"]);
    } else if (key == u"secrets" || key == u"configs") {
        item = isShort ? item.makeMap({{"source", item.scalar}}) : item;
        const QString target = item["target"].otherwise(item["source"]).text();
        item.fields["target"] =
            item.make(context.resolve(key == u"secrets" ? "/run/secrets" : "", target));
    }
}

/// A host has one address, or a list of them.
void expandHosts(Value &hosts)
{
    for (const auto &[host, given] : std::exchange(hosts.fields, {})) {
        for (const Value &address : given.items.empty() ? std::vector{given} : given.items)
            hosts.items.push_back(address.make(host + u'=' + address.scalar));
    }
    hosts.kind = Value::Kind::List;
}

void expandBuild(Context &context, Value &build, const QString &directory)
{
    if (build.kind == Value::Kind::Text)
        build = build.makeMap({{"context", build.scalar}});
    for (auto &[key, value] : build.fields) {
        if (key == u"context" && !matchesWhole(value.scalar, R"((\w+://|git@).*)"))
            value.scalar = context.resolve(directory, value.scalar);
        else if (value.kind == Value::Kind::List && matchesWhole(key, "args|labels"))
            value = listToMap(context, value);
    }
}

} // namespace

void expandService(Context &context, Value &service, const QString &directory)
{
    for (auto &[key, value] : service.fields) {
        const QByteArray tag = value.tag;
        const bool isText = value.kind == Value::Kind::Text;
        if (value.kind == Value::Kind::List &&
            matchesWhole(key, "environment|labels|sysctls|networks|depends_on")) {
            value = listToMap(context, value);
        } else if (isText && matchesWhole(key, "command|entrypoint")) {
            value = splitCommand(context, value);
        } else if (isText && matchesWhole(key, "dns|dns_search|env_file|tmpfs")) {
            value = {value.file, value.line, Value::Kind::List, {}, {}, {value}};
        } else if (key == u"extra_hosts" && value.kind == Value::Kind::Map) {
            expandHosts(value);
        } else if (key == u"healthcheck" && value["test"].kind == Value::Kind::Text) {
            Value &test = value.fields["test"];
            test.items = {value.make("CMD-SHELL"), test};
            test.kind = Value::Kind::List;
        } else if (key == u"build") {
            expandBuild(context, value, directory);
        } else if (key == u"ports") {
            expandPorts(context, value);
        }
        for (Value &item : value.items)
            expandItem(context, key, item, directory);
        value.tag = tag;
    }
    for (const Value &link : service["links"].list()) {
        Value &needs = service.fields["depends_on"];
        needs = needs.otherwise(link.makeMap({}));
        needs.fields.try_emplace(link.text().section(u':', 0, 0), link.makeMap({}));
    }
}

} // namespace qd::compose
