// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/random.h"
#include "shared/base/effect.h"

#include <QRandomGenerator>

namespace qd {

QD_EFFECT quint64 kernelRandom()
{
    return QRandomGenerator::system()->generate64();
}

quint64 SystemRandom::next()
{
    return kernelRandom();
}

QByteArray SystemRandom::bytes(int count)
{
    QByteArray out(count, Qt::Uninitialized);
    for (char &c : out)
        c = char(kernelRandom() & 0xff);
    return out;
}

} // namespace qd
