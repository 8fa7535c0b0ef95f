// SPDX-License-Identifier: GPL-3.0-or-later
#include "registration.h"

#include <QCoreApplication>
#include <algorithm>
#include <limits>

namespace qd::models {
namespace {

constexpr double kSecondMs = 1'000;
constexpr qint64 kStill = std::numeric_limits<qint64>::max();

} // namespace

double Registration::Tooth::leftAt(qint64 momentMs) const
{
    const bool isIn = momentMs >= fromMs && momentMs < toMs;
    return isIn ? std::max(0.0, double(ttlS) - double(momentMs - fromMs) / kSecondMs) : -1;
}

void Registration::renew(qint64 ttlS, qint64 nowMs)
{
    cut(nowMs);
    const qint64 oldest = nowMs - qint64(kSamples * kSecondMs);
    std::erase_if(m_teeth, [oldest](const Tooth &tooth) { return tooth.toMs < oldest; });
    // Of renewals within a second only the last one can be seen.
    qint64 from = nowMs;
    if (!m_teeth.empty() && nowMs - m_teeth.back().fromMs < qint64(kSecondMs)) {
        from = m_teeth.back().fromMs;
        m_teeth.pop_back();
    }
    m_teeth.push_back({from, kStill, ttlS});
    if (!m_isUp)
        turn(true, QCoreApplication::translate("Services", "registered"), nowMs);
}

void Registration::end(const QString &how, qint64 nowMs)
{
    cut(nowMs);
    if (m_isUp)
        turn(false, how, nowMs);
}

void Registration::lose(qint64 nowMs)
{
    cut(nowMs);
}

void Registration::cut(qint64 nowMs)
{
    if (!m_teeth.empty())
        m_teeth.back().toMs = std::min(m_teeth.back().toMs, nowMs);
}

void Registration::turn(bool isUp, const QString &how, qint64 nowMs)
{
    if (m_isKnown) {
        m_changes.push_back({nowMs, isUp, how, nowMs - m_sinceMs});
        m_flaps += isUp ? 1 : 0;
    }
    if (m_changes.size() > kMostChanges)
        m_changes.erase(m_changes.begin());
    m_isKnown = true;
    m_isUp = isUp;
    m_sinceMs = nowMs;
}

double Registration::secondsLeft(qint64 nowMs) const
{
    return m_teeth.empty() ? -1 : m_teeth.back().leftAt(nowMs);
}

bool Registration::isLate(qint64 nowMs) const
{
    const double left = secondsLeft(nowMs);
    return left >= 0 && left * 4 < double(m_teeth.back().ttlS);
}

QList<double> Registration::samples(qint64 nowMs) const
{
    QList<double> out;
    out.reserve(kSamples);
    auto tooth = m_teeth.begin();
    for (int ago = kSamples - 1; ago >= 0; --ago) {
        const qint64 moment = nowMs - qint64(ago * kSecondMs);
        while (tooth != m_teeth.end() && tooth->toMs <= moment)
            ++tooth;
        out.append(tooth == m_teeth.end() ? -1 : tooth->leftAt(moment));
    }
    return out;
}

} // namespace qd::models
