// SPDX-License-Identifier: GPL-3.0-or-later
#include "line.h"

#include <algorithm>

namespace qd::terminal {

QString textOf(const Line &line, int from, int to)
{
    QString out;
    int column = from;
    for (const Run &run : line) {
        const int end = run.column + run.width;
        if (end <= from || run.column >= to)
            continue;
        out += QString(std::max(0, run.column - column), u' ');
        const int first = std::max(0, from - run.column);
        out += run.isPlain ? run.text.mid(first, std::min(end, to) - run.column - first) : run.text;
        column = std::min(end, to);
    }
    return out;
}

int endOf(const Line &line)
{
    for (auto run = line.rbegin(); run != line.rend(); ++run) {
        if (!run->isPlain)
            return run->column + run->width;
        const QStringView text(run->text);
        const auto isInk = [](QChar letter) { return letter != u' '; };
        const auto last = std::find_if(text.rbegin(), text.rend(), isInk);
        if (last != text.rend())
            return run->column + int(text.rend() - last);
    }
    return 0;
}

} // namespace qd::terminal
