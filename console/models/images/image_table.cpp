// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/images/image_table.h"

#include "shared/base/string_utils.h"

namespace qd::models {
namespace {

QString imageStateText(const Image &row)
{
    if (row.state == Image::State::Ready)
        return ImageTable::tr("ready");
    if (row.state == Image::State::Failed)
        return ImageTable::tr("failed");
    const QString text = row.state == Image::State::Pulling ? ImageTable::tr("pulling")
                                                            : ImageTable::tr("importing");
    if (row.totalBytes <= 0 || row.stale)
        return text;
    const double part = std::clamp(double(row.doneBytes) / double(row.totalBytes), 0.0, 1.0);
    return QStringLiteral("%1 %2%").arg(text).arg(int(part * 100));
}

/// By name, and then by node.
int compareImageNames(const Image &a, const Image &b)
{
    const int order = a.name.compare(b.name, Qt::CaseInsensitive);
    return order != 0 ? order : a.nodeName.compare(b.nodeName);
}

std::vector<Column<Image>> imageColumns()
{
    return {
        {[](const Image &row) { return lastKnownIf(row.stale, imageStateText(row)); }},
        {[](const Image &row) { return row.name; }, compareImageNames},
        {nodeLabel<Image>},
        {[](const Image &row) { return row.runtime; }},
        {[](const Image &row) { return row.sizeBytes > 0 ? formatSize(row.sizeBytes) : QString(); },
         compareBy<&Image::sizeBytes, Image>, false},
        {[](const Image &row) { return QString::number(row.containers); },
         compareBy<&Image::containers, Image>, false},
        {[](const Image &row) { return row.imported ? ImageTable::tr("yes") : QString(); }},
        {[](const Image &row) { return row.digest.section(u':', -1).left(12); }},
        ageColumn<&Image::created, Image>(),
        {[](const Image &row) {
            return row.signer.isEmpty() && row.runtime == u"rkt" ? ImageTable::tr("not verified")
                                                                 : row.signer;
        }}};
}

} // namespace

ImageTable::ImageTable(QObject *parent)
    : NodeRowTable(&Image::id, QLatin1String("id"), imageColumns(), parent)
{
    sortBy(Name, false);
}

Tone::Value ImageTable::toneOfRow(const Image &row) const
{
    if (row.stale)
        return Tone::Neutral;
    if (row.state == Image::State::Ready)
        return Tone::Good;
    return row.state == Image::State::Failed ? Tone::Bad : Tone::Busy;
}

QString ImageTable::summary() const
{
    QSet<QString> names;
    forEach([&names](const Image &row) { names.insert(row.name); });
    if (names.isEmpty())
        return {};
    const QString images = names.size() == 1 ? tr("1 image") : tr("%1 images").arg(names.size());
    return total() == names.size() ? images : tr("%1, %2 copies").arg(images).arg(total());
}

} // namespace qd::models
