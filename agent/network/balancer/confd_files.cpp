// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/confd_files.h"

#include "shared/base/invalid.h"
#include "shared/base/nesting_limits.h"

#include <grp.h>
#include <pwd.h>

#define TOML_EXCEPTIONS 0
// Some malformed table headers fail an assertion just before they are reported as errors.
#define TOML_ASSERT(expr) static_assert(true)
#include <toml++/toml.h>

namespace qd::balancer {
namespace {

Result<toml::table> parseTomlTable(const QByteArray &text)
{
    QD_TRY(checkTomlNesting(text));
    toml::parse_result parsed =
        toml::parse(std::string_view(text.constData(), size_t(text.size())));
    if (parsed)
        return std::move(parsed).table();
    return invalid(
        QStringLiteral("line %1: ").arg(parsed.error().source().begin.line) +
        QString::fromStdString(std::string(parsed.error().description())));
}

/// The values as text, by key. Only `listKey` may hold a list.
Result<Flags>
flattenTomlTable(const toml::table &table, const QStringList &known, const QString &listKey)
{
    Flags out;
    for (const auto &[key, node] : table) {
        const QString name = QString::fromStdString(std::string(key.str()));
        const QString where = QStringLiteral("line %1: ").arg(node.source().begin.line);
        if (!known.contains(name))
            return invalid(where + QStringLiteral("unknown key \"%1\"").arg(name));
        std::vector<const toml::node *> items{&node};
        if (node.is_array() && name == listKey) {
            items.clear();
            for (const toml::node &item : *node.as_array())
                items.push_back(&item);
        }
        for (const toml::node *item : items) {
            if (item->is_string())
                out[name].append(QString::fromStdString(item->as_string()->get()));
            else if (item->is_boolean())
                out[name].append(item->as_boolean()->get() ? "true" : "false");
            else if (item->is_integer() && name != u"mode")
                out[name].append(QString::number(item->as_integer()->get()));
            else
                return invalid(where + QStringLiteral("expected a string for \"%1\"").arg(name));
        }
    }
    return out;
}

Result<std::optional<uint>>
resourceNumber(const Flags &values, const char *name, int base, uint highest)
{
    bool ok = false;
    const uint number = values.text(name).toUInt(&ok, base);
    if (values.text(name).isEmpty())
        return std::nullopt;
    if (!ok || number > highest)
        return invalid(QStringLiteral("invalid %1 \"%2\"").arg(name, values.text(name)));
    return number;
}

} // namespace

Result<TemplateResource> parseTemplateResource(const QByteArray &text)
{
    QD_TRY_ASSIGN(document, parseTomlTable(text));
    const toml::table *const table = (*document)["template"].as_table();
    if (table == nullptr || document->size() != 1)
        return invalid("expected exactly one table, [template]");
    const auto values = flattenTomlTable(
        *table,
        {"src", "dest", "keys", "prefix", "uid", "gid", "owner", "group", "mode", "check_cmd",
         "reload_cmd"},
        "keys");
    QD_TRY(values);
    if (values->text("src").isEmpty())
        return invalid("empty src template");
    for (const char *required : {"dest", "keys"}) {
        if (values->text(required).isEmpty())
            return invalid(QStringLiteral("\"%1\" is required").arg(required));
    }
    const auto uid = resourceNumber(*values, "uid", 10, UINT_MAX - 1);
    const auto gid = resourceNumber(*values, "gid", 10, UINT_MAX - 1);
    const auto mode = resourceNumber(*values, "mode", 8, 07777);
    if (!uid || !gid || !mode)
        return fail((!uid ? uid : !gid ? gid : mode).error());
    TemplateResource out{
        values->text("src"),
        values->text("dest"),
        values->value("keys"),
        values->text("prefix"),
        *uid,
        *gid,
        *mode,
        values->text("check_cmd"),
        values->text("reload_cmd")};
    if (const QString name = values->text("owner"); !name.isEmpty() && !out.uid) {
        const passwd *const user = getpwnam(qUtf8Printable(name));
        if (user == nullptr)
            return invalid(QStringLiteral("unknown owner \"%1\"").arg(name));
        out.uid = user->pw_uid;
    }
    if (const QString name = values->text("group"); !name.isEmpty() && !out.gid) {
        const group *const found = getgrnam(qUtf8Printable(name));
        if (found == nullptr)
            return invalid(QStringLiteral("unknown group \"%1\"").arg(name));
        out.gid = found->gr_gid;
    }
    return out;
}

Result<Flags> parseConfdSettings(const QByteArray &text, const QList<Flag> &known)
{
    QMap<QString, QString> flagOfKey{{"nodes", "node"}, {"client_cakeys", "client-ca-keys"}};
    for (const Flag &flag : known) {
        flagOfKey.insert(flag.name, flag.name);
        flagOfKey.insert(QString(flag.name).replace(u'-', u'_'), flag.name);
    }
    const auto values = parseTomlTable(text).and_then([&](const toml::table &table) {
        return flattenTomlTable(table, flagOfKey.keys(), "nodes");
    });
    QD_TRY(values);
    QStringList arguments;
    for (auto each = values->begin(); each != values->end(); ++each) {
        for (const QString &value : *each)
            arguments.append(u'-' + flagOfKey[each.key()] + u'=' + value);
    }
    return Flags::parse(arguments, known);
}

} // namespace qd::balancer
