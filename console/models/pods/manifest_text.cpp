// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/manifest_text.h"

#include "shared/formats/kube/yaml.h"

#include <QRegularExpression>

namespace qd::models {
namespace {

QString comparableText(const QJsonObject &object, const QJsonObject &other, const QString &side)
{
    if (object.isEmpty())
        return {};
    QJsonObject shown = editablePart(object);
    if (object.value("kind") == QLatin1String("Secret")) {
        for (const char *field : {"data", "stringData"}) {
            const QJsonObject data = kube::objectAt(object, field);
            for (auto entry = data.begin(); entry != data.end(); ++entry) {
                const bool isSame =
                    kube::objectAt(other, field).value(entry.key()) == entry.value();
                kube::setEntry(shown, field, entry.key(), isSame ? "***" : "*** (" + side + u')');
            }
        }
    }
    return kube::toYaml(shown).trimmed();
}

/// The column of a line's key, after any list markers; -1 for a blank line or a comment.
qsizetype keyColumn(const QString &line)
{
    static const QRegularExpression content(QStringLiteral("[^ -]"));
    const qsizetype column = line.indexOf(content);
    return column < 0 || line[column] == u'#' ? -1 : column;
}

} // namespace

QJsonObject editablePart(QJsonObject object)
{
    for (const char *path :
         {"status", "metadata.managedFields", "metadata.resourceVersion", "metadata.uid",
          "metadata.creationTimestamp", "metadata.generation"})
        kube::removeAt(object, path);
    // This annotation repeats the object, including a Secret's values.
    QJsonObject annotations = kube::objectAt(object, "metadata.annotations");
    annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
    kube::setAt(
        object, "metadata.annotations",
        annotations.isEmpty() ? QJsonValue(QJsonValue::Undefined) : annotations);
    return object;
}

// NOLINTNEXTLINE(misc-no-recursion): the YAML parser limits the depth
QJsonObject mergeEdits(const QJsonObject &base, const QJsonObject &edited, QJsonObject live)
{
    QStringList keys = base.keys() + edited.keys();
    keys.removeDuplicates();
    for (const QString &key : std::as_const(keys)) {
        const QJsonValue before = base.value(key);
        const QJsonValue after = edited.value(key);
        if (before == after)
            continue;
        if (after.isUndefined())
            live.remove(key);
        else if (after.isObject() && live.value(key).isObject())
            live.insert(
                key, mergeEdits(before.toObject(), after.toObject(), live.value(key).toObject()));
        else
            live.insert(key, after);
    }
    return live;
}

QList<DiffLine> diffObjects(const QJsonObject &before, const QJsonObject &after)
{
    return diffLines(
        comparableText(before, after, "before"), comparableText(after, before, "after"));
}

int lineOfField(const QString &yaml, const QString &field)
{
    static const QRegularExpression separator(QStringLiteral(R"([.\[\]])"));
    const QStringList lines = yaml.split(u'\n');
    qsizetype found = -1;  // the line of the last step that matched
    qsizetype from = 0;    // the first line of its children
    qsizetype parent = -1; // its column
    for (const QString &step : field.split(separator, Qt::SkipEmptyParts)) {
        bool isIndex = false;
        int itemsToSkip = step.toInt(&isIndex);
        qsizetype childColumn = -1;
        qsizetype at = from;
        for (; at < lines.size(); ++at) {
            const qsizetype column = keyColumn(lines[at]);
            const bool isItem = lines[at].trimmed().startsWith(u'-');
            const bool isNextItem = from == found && at > from && isItem && column == parent + 1;
            if ((column >= 0 && column <= parent) || isNextItem)
                return int(found + 1);
            if (childColumn < 0)
                childColumn = column;
            if (column >= 0 && column == childColumn &&
                (isIndex ? isItem && itemsToSkip-- == 0
                         : lines[at].mid(column).startsWith(step + u':')))
                break;
        }
        if (at == lines.size())
            break;
        found = at;
        from = isIndex ? at : at + 1;
        parent = isIndex ? childColumn - 1 : childColumn;
    }
    return int(found + 1);
}

} // namespace qd::models
