// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/cloudconfig/validate.h"

#include "agent/host/cloudconfig/content.h"
#include "agent/host/cloudconfig/ignition.h"
#include "agent/host/cloudconfig/schema.h"
#include "agent/host/cloudconfig/user_data.h"

#include <QHash>
#include <QRegularExpression>
#include <QUrl>

namespace qd::cloudconfig {

namespace {

using Kind = YamlNode::Kind;
using Type = Field::Type;

Type ofItems(Type list)
{
    return list == Type::Maps ? Type::Map : Type::Text;
}

QString nameOfItem(const QString &list, size_t at)
{
    return QStringLiteral("%1[%2]").arg(list).arg(at);
}

/// Walks a document beside its schema.
class Walk {
public:
    void structure(const QString &name, const YamlNode &node, Type type, const Section *inside);
    void values(const YamlNode &node, const Section &section);
    void add(int line, Finding::Kind kind, const QString &message)
    {
        findings.append({line, kind, message});
    }
    QList<Finding> findings;

private:
    void keys(const YamlNode &node, const Section &section);
    void checkValue(const Field &field, const YamlNode &node);

    QHash<const Field *, QRegularExpression> m_patterns;
};

void Walk::checkValue(const Field &field, const YamlNode &node)
{
    if (field.allowed.isEmpty() || node.kind != Kind::Scalar || node.text.isEmpty())
        return;
    if (!m_patterns.contains(&field))
        m_patterns.insert(&field, QRegularExpression(field.allowed));
    // Validation sees the text before its address variables are replaced.
    const QByteArray sample = substituted(node.text, {"192.0.2.1", "192.0.2.1", "::1", "::1"});
    if (m_patterns[&field].match(QString::fromUtf8(sample)).hasMatch())
        return;
    const bool isSecret = field.key == QLatin1String("passwd");
    add(node.line, Finding::Kind::Error,
        QStringLiteral("invalid value %1")
            .arg(isSecret ? QStringLiteral("for passwd") : QString::fromUtf8(node.text)));
}

void Walk::structure(const QString &name, const YamlNode &node, Type type, const Section *inside)
{
    if (node.kind == Kind::Nothing && !name.isEmpty() && !name.endsWith(u']'))
        return; // a key without a value is one that is not there; an item is
    if (!fits(node, type)) {
        add(node.line, Finding::Kind::Warning,
            QStringLiteral("incorrect type for \"%1\" (want %2)").arg(name, typeName(type)));
        return;
    }
    if (type == Type::Map)
        keys(node, *inside);
    if (type == Type::Texts || type == Type::Maps) {
        for (size_t i = 0; i < node.items.size(); ++i)
            structure(nameOfItem(name, i), node.items[i], ofItems(type), inside);
    }
}

void Walk::keys(const YamlNode &node, const Section &section)
{
    for (size_t i = 0; i < node.items.size(); ++i) {
        const QString &key = node.keys[qsizetype(i)];
        const YamlNode &value = node.items[i];
        const Field *const field = section.find(key);
        if (field == nullptr) {
            add(value.line, Finding::Kind::Warning,
                QStringLiteral("unrecognized key \"%1\"").arg(key));
            continue;
        }
        if (!field->deprecated.isEmpty())
            add(value.line, Finding::Kind::Warning,
                QStringLiteral("deprecated key \"%1\" (%2)").arg(key, field->deprecated));
        structure(key, value, field->type, field->inside);
    }
}

void Walk::values(const YamlNode &node, const Section &section)
{
    if (node.kind != Kind::Map)
        return;
    for (size_t i = 0; i < node.items.size(); ++i) {
        const YamlNode &value = node.items[i];
        const Field *const field = section.find(node.keys[qsizetype(i)]);
        if (field == nullptr)
            continue;
        checkValue(*field, value);
        if (field->type == Type::Texts) {
            for (const YamlNode &item : value.items)
                checkValue(*field, item);
        }
        if (field->type == Type::Map)
            values(value, *field->inside);
        if (field->type == Type::Maps) {
            for (const YamlNode &item : value.items)
                values(item, *field->inside);
        }
    }
}

void checkDiscovery(const YamlNode &root, Walk &walk)
{
    for (const char *const section : {"etcd", "etcd2"}) {
        const YamlNode *const url = child(child(child(&root, "coreos"), section), "discovery");
        if (url == nullptr || url->kind != Kind::Scalar)
            continue;
        const QUrl parsed(QString::fromUtf8(url->text), QUrl::StrictMode);
        const bool http =
            parsed.scheme() == QLatin1String("http") || parsed.scheme() == QLatin1String("https");
        if (!parsed.isValid() || !http || parsed.host().isEmpty())
            walk.add(
                url->line, Finding::Kind::Warning, QStringLiteral("discovery URL is not valid"));
    }
}

void checkFiles(const YamlNode &root, Walk &walk)
{
    const YamlNode *const files = child(&root, "write_files");
    if (files == nullptr)
        return;
    UnpackBudget budget;
    for (const YamlNode &file : files->items) {
        const YamlNode *const content = child(&file, "content");
        const YamlNode *const encoding = child(&file, "encoding");
        if (content == nullptr || encoding == nullptr || encoding->text.isEmpty())
            continue;
        const auto bytes = decoded(content->text, encoding->text, &budget);
        if (!bytes && bytes.error().code == code::limit)
            return walk.add(
                content->line, Finding::Kind::Error,
                QStringLiteral("write_files is too large; the limit is %1 MiB after decompression")
                    .arg(budget.maxBytes >> 20));
        if (!bytes)
            walk.add(
                content->line, Finding::Kind::Error,
                QStringLiteral("content cannot be decoded as \"%1\"")
                    .arg(QString::fromUtf8(encoding->text)));
    }
}

void checkPlaces(const YamlNode &root, Walk &walk)
{
    if (const YamlNode *const files = child(&root, "write_files")) {
        for (const YamlNode &file : files->items) {
            const YamlNode *const path = child(&file, "path");
            if (path != nullptr && isReadOnly(QString::fromUtf8(path->text)))
                walk.add(
                    path->line, Finding::Kind::Error,
                    QStringLiteral("file cannot be written to a read-only filesystem"));
        }
    }
    if (const YamlNode *const misplaced = child(child(&root, "coreos"), "write_files"))
        walk.add(
            misplaced->line, Finding::Kind::Info,
            QStringLiteral("write_files doesn't belong under coreos"));
}

/// The old key is often meant for the new program (ch7 3.1).
void noteAlias(const YamlNode &root, Walk &walk)
{
    const YamlNode *const section = child(child(&root, "coreos"), "etcd");
    if (section == nullptr || section->kind != Kind::Map)
        return;
    for (size_t i = 0; i < section->items.size(); ++i) {
        const QString &key = section->keys[qsizetype(i)];
        const bool common = key == QLatin1String("name") || key == QLatin1String("discovery");
        if (!common && serviceSchema(QStringLiteral("etcd2")).find(key) != nullptr) {
            walk.add(
                section->line, Finding::Kind::Info,
                QStringLiteral("\"etcd\" contains etcd2 options; treating it as \"etcd2\""));
            return;
        }
    }
}

} // namespace

QString Finding::severity() const
{
    static const char *const words[] = {"error", "warning", "info"};
    return QString::fromLatin1(words[int(kind)]);
}

QString Finding::text() const
{
    return QStringLiteral("line %1: %2: %3").arg(line).arg(severity(), message);
}

QList<Finding> validateTree(const YamlNode &root)
{
    Walk walk;
    checkDiscovery(root, walk);
    checkFiles(root, walk);
    walk.structure({}, root, Type::Map, &documentSchema());
    walk.values(root, documentSchema());
    checkPlaces(root, walk);
    noteAlias(root, walk);
    return walk.findings;
}

QList<Finding> validate(const QByteArray &userData)
{
    const auto text = userDataText(userData);
    if (!text)
        return {{1, Finding::Kind::Error, text.error().text()}};
    switch (kindOf(*text)) {
    case UserDataKind::Empty:
    case UserDataKind::Script:
        return {};
    case UserDataKind::Ignition:
    case UserDataKind::Butane:
        return readIgnition(*text).findings;
    case UserDataKind::Unknown:
        return {{1, Finding::Kind::Error, headerProblem(*text)}};
    case UserDataKind::CloudConfig:
        break;
    }
    const auto root = readYaml(*text);
    if (root && root->kind == Kind::Nothing)
        return {}; // nothing but the header
    QList<Finding> findings;
    if (!root)
        findings.append({root.error().line, Finding::Kind::Error, root.error().text()});
    return findings + validateTree(root ? *root : YamlNode{});
}

} // namespace qd::cloudconfig
