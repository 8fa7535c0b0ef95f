// SPDX-License-Identifier: GPL-3.0-or-later
// The part of LiveTable that reads rows by field name, for filters and for QML.
#include "live_table.h"
#include "shared/formats/codec/codec.h"

#include <QCoreApplication>
#include <QFileInfo>
#include <QMetaProperty>
#include <QQmlContext>
#include <QQmlEngine>

namespace qd::models {
namespace {

/// The rows whose labels are offered as field names.
constexpr int kMaxLabelRows = 200;

/// "Last seen", "last-seen" and "lastSeen" are the same field.
QString comparableFieldName(const QString &name)
{
    return name.toCaseFolded().remove(u' ').remove(u'-').remove(u'_');
}

/// Whether `title` is the translation of the English `name` in one of the QML files.
bool isTranslatedTitle(const QString &title, QString name, const QByteArrayList &contexts)
{
    name.replace(u'-', u' ');
    const QByteArrayList spellings{
        QString(name.left(1).toUpper() + name.mid(1)).toUtf8(), name.toUpper().toUtf8()};
    for (const QByteArray &context : contexts) {
        for (const QByteArray &spelling : spellings) {
            if (QCoreApplication::translate(context.constData(), spelling.constData()) == title)
                return true;
        }
    }
    return false;
}

/// A map has one text, "key=value", per entry.
QStringList fieldTexts(const QVariant &value)
{
    using Map = QMap<QString, QString>;
    if (value.metaType() == QMetaType::fromType<QStringList>())
        return value.toStringList();
    if (value.metaType() != QMetaType::fromType<Map>() && value.typeId() != QMetaType::QVariantMap)
        return {value.toString()};
    QStringList texts;
    const QVariantMap map = value.toMap();
    for (auto entry = map.begin(); entry != map.end(); ++entry)
        texts.append(entry.key() + u'=' + entry->toString());
    return texts;
}

QStringList labelsOfRecord(const QMetaObject &type, const void *record)
{
    QStringList labels;
    for (const char *name : {"labels", "metadata"}) {
        if (const int index = type.indexOfProperty(name); index >= 0) {
            for (const QString &lines : fieldTexts(type.property(index).readOnGadget(record)))
                labels += lines.split(u'\n');
        }
    }
    return labels;
}

} // namespace

QVariantMap LiveTable::record(const QString &key) const
{
    const Slot slot = slotOf(key);
    return slot < 0 ? QVariantMap()
                    : codec::encodeJson(recordType(), recordAt(slot)).toVariantMap();
}

QStringList LiveTable::cellsOf(const QString &key) const
{
    const Slot slot = slotOf(key);
    return slot < 0 ? QStringList() : cells(slot);
}

void LiveTable::setColumnTitles(const QVariantMap &columns, QObject *view)
{
    m_titleContexts.clear();
    for (QQmlContext *context = qmlContext(view); context; context = context->parentContext())
        m_titleContexts.append(QFileInfo(context->baseUrl().path()).baseName().toUtf8());
    const QVariantMap before = m_columnTitles;
    m_columnTitles.insert(columns);
    if (before == m_columnTitles)
        return;
    m_fieldSources.clear();
    if (!m_rowFilter.fieldNames().isEmpty())
        refilter();
}

void LiveTable::forgetColumnTitles(int firstColumn)
{
    m_columnTitles.removeIf(
        [=](QVariantMap::iterator title) { return title->toInt() >= firstColumn; });
    m_fieldSources.clear();
}

LiveTable::FieldSource LiveTable::findField(const QString &name) const
{
    FieldSource source;
    const QString wanted = comparableFieldName(name);
    for (auto title = m_columnTitles.begin(); title != m_columnTitles.end(); ++title) {
        if (comparableFieldName(title.key()) == wanted ||
            isTranslatedTitle(title.key(), name, m_titleContexts))
            source.column = title->toInt();
    }
    for (int i = 0; i < recordType().propertyCount(); ++i) {
        if (comparableFieldName(QLatin1String(recordType().property(i).name())) == wanted)
            source.property = i;
    }
    return source;
}

std::optional<QStringList> LiveTable::fieldValues(Slot slot, const QString &name) const
{
    auto source = m_fieldSources.constFind(name);
    if (source == m_fieldSources.constEnd())
        source = m_fieldSources.insert(name, findField(name));
    if (source->column >= 0 && source->column < ageColumn())
        return QStringList{cell(slot, source->column)};
    if (source->property >= 0)
        return fieldTexts(recordType().property(source->property).readOnGadget(recordAt(slot)));
    const QString prefix = name + u'=';
    for (const QString &label : labelsOfRecord(recordType(), recordAt(slot))) {
        if (label.startsWith(prefix, Qt::CaseInsensitive))
            return QStringList{label.mid(prefix.size())};
    }
    return std::nullopt;
}

QStringList LiveTable::fieldNames() const
{
    QStringList names;
    for (auto title = m_columnTitles.keyBegin(); title != m_columnTitles.keyEnd(); ++title)
        names.append(title->toLower().replace(u' ', u'-'));
    for (Slot slot = 0; slot < qMin(slotCount(), kMaxLabelRows); ++slot) {
        for (const QString &label : labelsOfRecord(recordType(), recordAt(slot)))
            names.append(label.section(u'=', 0, 0));
    }
    for (int i = 0; i < recordType().propertyCount(); ++i)
        names.append(QLatin1String(recordType().property(i).name()));
    names.removeAll(QString());
    names.removeDuplicates();
    return names;
}

QStringList LiveTable::commonValues(const QString &field) const
{
    constexpr Slot kMaxSampledRows = 2000;
    QMap<QString, int> counts;
    const QString name = field.toCaseFolded();
    for (Slot slot = 0; slot < slotCount(); slot += 1 + slotCount() / kMaxSampledRows) {
        const auto values = isAlive(slot) ? fieldValues(slot, name) : std::nullopt;
        for (const QString &value : values.value_or(QStringList()))
            ++counts[value];
    }
    counts.remove(QString());
    QStringList values = counts.keys();
    std::stable_sort(values.begin(), values.end(), [&counts](const QString &a, const QString &b) {
        return counts.value(a) > counts.value(b);
    });
    return values;
}

} // namespace qd::models
