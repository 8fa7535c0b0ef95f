// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/offline/data_set.h"

#include "shared/base/json_text.h"

#include <QDir>
#include <QFile>
#include <QRegularExpression>

namespace qd::demo {
namespace {

constexpr QLatin1String kCollections("collections");
constexpr QLatin1String kReplies("replies");
constexpr QLatin1String kFixtures("fixtures");
constexpr QLatin1String kVariants("variants");

/// Resolves the notations for values that JSON cannot hold, or not briefly.
QCborValue resolveLiteral(const QCborValue &value)
{
    if (const QCborValue bytes = value[QLatin1String("$base64")]; bytes.isString())
        return QByteArray::fromBase64(bytes.toString().toLatin1());
    if (const QCborValue repeat = value[QLatin1String("$repeat")]; repeat.isArray())
        return repeat[0].toString().repeated(repeat[1].toInteger());
    return value;
}

/// `patches` maps a row number to the fields that differ. A number past the end appends a row.
QCborArray patchRows(QCborArray rows, const QCborMap &patches)
{
    for (const auto &patch : patches) {
        const qsizetype index = patch.first.toString().toUShort();
        while (rows.size() <= index)
            rows.append(QCborMap());
        QCborMap row = rows.at(index).toMap();
        const QCborMap fields = patch.second.toMap();
        for (const auto &field : fields)
            row.insert(field.first.toString(), QCborValue(field.second));
        rows[index] = row;
    }
    return rows;
}

/// The entries of one section of a file, as they are in the variant.
QCborMap sectionOf(const QCborValue &file, const QString &section, const QString &variant)
{
    const bool hasRows = section == kCollections;
    QCborMap entries = file[section].toMap();
    if (hasRows && variant == QLatin1String("empty")) {
        for (const QCborValue &name : entries.keys())
            entries.insert(name, QCborArray());
    }
    const QCborMap overrides = file[kVariants][variant][section].toMap();
    for (const auto &entry : overrides) {
        const QString name = entry.first.toString();
        if (hasRows && entry.second.isMap())
            entries.insert(name, patchRows(entries.value(name).toArray(), entry.second.toMap()));
        else
            entries.insert(name, QCborValue(entry.second));
    }
    return entries;
}

} // namespace

DataSet::DataSet(QString variant)
    : m_variant(std::move(variant))
{
}

DataSet DataSet::builtIn(const QString &variant)
{
    thread_local QHash<QString, DataSet> cache;
    if (const auto cached = cache.constFind(variant); cached != cache.cend())
        return *cached;
    DataSet data(variant);
    const QDir directory(QStringLiteral(":/quarterdeck/demo"));
    for (const QString &name : directory.entryList(QDir::Files, QDir::Name)) {
        QFile file(directory.filePath(name));
        const auto added = data.add(file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray());
        if (!added)
            qWarning(
                "Skipping demo file %s: %s", qPrintable(name), qPrintable(added.error().text()));
    }
    cache.insert(variant, data);
    return data;
}

Result<void> DataSet::add(const QByteArray &json)
{
    QD_TRY_ASSIGN(document, parseJsonDocument(json, "Invalid JSON at byte {offset}: {reason}"));
    if (!document->isObject())
        return fail(code::badInput, QStringLiteral("Expected a JSON object"));
    const QJsonObject root = document->object();
    const QStringList sections{kCollections, kReplies, kFixtures};
    for (const QString &key : root.keys()) {
        if (!sections.contains(key) && key != kVariants)
            return fail(code::badInput, QStringLiteral("Unknown section \"%1\"").arg(key));
    }
    const QCborValue file = transformTree(QCborMap::fromJsonObject(root), resolveLiteral);
    QHash<QString, QCborMap> merged = m_sections;
    for (const QString &section : sections) {
        const QCborMap entries = sectionOf(file, section, m_variant);
        for (const auto &entry : entries) {
            const QString name = entry.first.toString();
            if (merged[section].contains(name))
                return fail(code::conflict, QStringLiteral("\"%1\" is already defined").arg(name));
            if (section != kFixtures && !entry.second.isArray())
                return fail(code::badInput, QStringLiteral("\"%1\" must be an array").arg(name));
            merged[section].insert(name, QCborValue(entry.second));
        }
    }
    m_sections = merged;
    return {};
}

QCborArray DataSet::rows(const QString &collection) const
{
    return m_sections.value(kCollections).value(collection).toArray();
}

QCborArray DataSet::replies(const QString &method) const
{
    return m_sections.value(kReplies).value(method).toArray();
}

QCborValue DataSet::fixture(const char *name) const
{
    return m_sections.value(kFixtures).value(QLatin1String(name));
}

QString substitute(const QString &text, const QCborMap &values)
{
    static const QRegularExpression placeholder(QStringLiteral(R"(\$\{(\w+)\})"));
    QString result;
    qsizetype copied = 0;
    for (const QRegularExpressionMatch &match : placeholder.globalMatch(text)) {
        result += text.mid(copied, match.capturedStart() - copied);
        result += values.value(match.captured(1)).toVariant().toString();
        copied = match.capturedEnd();
    }
    return result + text.mid(copied);
}

QCborValue
transformTree(const QCborValue &tree, const std::function<QCborValue(const QCborValue &)> &visit)
{
    if (tree.isArray()) {
        const QCborArray items = tree.toArray();
        QCborArray result;
        for (const QCborValue &item : items)
            result.append(transformTree(item, visit));
        return visit(result);
    }
    if (tree.isMap()) {
        const QCborMap fields = tree.toMap();
        QCborMap result;
        for (const auto &field : fields)
            result.insert(field.first.toString(), transformTree(field.second, visit));
        return visit(result);
    }
    return visit(tree);
}

} // namespace qd::demo
