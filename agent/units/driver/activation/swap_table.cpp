// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/activation/swap_table.h"

#include "shared/os/files.h"
#include "shared/os/mounts.h"
#include <QSocketNotifier>

namespace qd::units {

namespace {

constexpr char kPath[] = "/proc/swaps";

} // namespace

QList<SwapArea> parseSwapTable(const QByteArray &text)
{
    QList<SwapArea> out;
    QByteArrayList lines = text.split('\n');
    if (!lines.isEmpty())
        lines.removeFirst(); // its head
    for (const QByteArray &line : std::as_const(lines)) {
        const QByteArrayList fields = line.simplified().split(' ');
        if (fields.size() >= 5)
            out.append(SwapArea{
                QString::fromUtf8(os::unescapeTableField(fields[0])), fields.last().toInt()});
    }
    return out;
}

SwapTable::SwapTable(QObject *parent)
    : QObject(parent)
    , m_watched(openFile(kPath))
{
    if (!m_watched.isValid())
        return; // a kernel without swaps
    m_notifier = std::make_unique<QSocketNotifier>(m_watched.get(), QSocketNotifier::Exception);
    connect(m_notifier.get(), &QSocketNotifier::activated, this, &SwapTable::changed);
}

SwapTable::~SwapTable() = default;

QList<SwapArea> SwapTable::areas() const
{
    return parseSwapTable(readOrEmpty(kPath));
}

} // namespace qd::units
