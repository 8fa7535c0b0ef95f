// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/listed_row.h"

#include "console/models/common/row_filter.h"
#include "console/models/pods/object_table.h"

namespace qd::models {
namespace {

void appendFolded(std::string &out, std::string_view text)
{
    if (std::ranges::all_of(text, [](char c) { return uchar(c) < 0x80 && (c < 'A' || c > 'Z'); }))
        out.append(text);
    else
        out.append(RowFilter::searchText(ListedRow::toText(text)).toStdString());
}

} // namespace

void SharedRow::fillSearched()
{
    searched = {
        RowFilter::searchText(QStringList{state, {}}),
        RowFilter::searchText(QStringList{{}, kind, ns, {}}),
        RowFilter::searchText(QStringList{{}, contents} + cells.mid(0, ObjectTable::kMaxCells))};
}

ListedRow::ListedRow(std::shared_ptr<const SharedRow> shared, const Own &own)
{
    const size_t nodeAt = own.keyPrefix.size() + own.name.size();
    std::string text;
    text.reserve(nodeAt + own.node.size() + own.address.size());
    text.append(own.keyPrefix).append(own.name).append(own.node).append(own.address);
    m_data = std::make_shared<const Data>(Data{
        std::move(shared), std::move(text), own.created, own.uid,
        qint32(std::clamp<qint64>(own.restarts, 0, std::numeric_limits<qint32>::max())),
        quint32(own.keyPrefix.size()), quint32(nodeAt), quint32(nodeAt + own.node.size())});
}

ListedRow ListedRow::of(const ObjectRow &row)
{
    const auto shared = std::make_shared<SharedRow>(SharedRow{row, {}, {}, {}});
    shared->fillSearched();
    return {
        shared,
        {row.key.chopped(row.name.size()).toStdString(),
         row.name.toStdString(),
         row.node.toStdString(),
         row.address.toStdString(),
         row.created,
         row.restarts,
         {}}};
}

ListedRow ListedRow::withUsage(RowUsage usage) const
{
    const auto data = std::make_shared<Data>(*m_data);
    data->usage = usage;
    ListedRow row;
    row.m_data = data;
    return row;
}

void ListedRow::appendSearchText(std::string &text) const
{
    const auto &[beforeName, afterName, afterAddress] = shared().searched;
    text.append(beforeName.constData(), size_t(beforeName.size()));
    appendFolded(text, name());
    text.append(afterName.constData(), size_t(afterName.size()));
    appendFolded(text, node());
    text.push_back('\n');
    appendFolded(text, address());
    text.append(afterAddress.constData(), size_t(afterAddress.size()));
}

} // namespace qd::models
