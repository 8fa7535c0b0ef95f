// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QList>

/// Sets of processors as D-Bus has them: a bit each, in as many words of eight bytes as it takes.
namespace qd::unitfile {

inline QByteArray bitsOfCpus(const QList<int> &sorted)
{
    QByteArray out(sorted.isEmpty() ? 0 : (sorted.last() / 64 + 1) * 8, '\0');
    for (const int cpu : sorted)
        out[cpu / 8] = char(out[cpu / 8] | (1 << (cpu % 8)));
    return out;
}

inline QList<int> cpusOfBits(const QByteArray &bits)
{
    QList<int> out;
    for (int cpu = 0; cpu < bits.size() * 8; ++cpu) {
        if ((bits.at(cpu / 8) >> (cpu % 8)) & 1)
            out.append(cpu);
    }
    return out;
}

} // namespace qd::unitfile
