// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/lock/rebooter.h"

#include <QLoggingCategory>
#include <utility>

namespace qd::update {

namespace {

Q_LOGGING_CATEGORY(lcUpdate, "qd.update")

constexpr int kLooks = 5;
constexpr int kFirstPauseMs = 1'000;
constexpr int kLongestPauseMs = 300'000;

} // namespace

Rebooter::Rebooter(QString machineId, World world, QObject *parent)
    : QObject(parent)
    , m_machineId(std::move(machineId))
    , m_world(world)
    , m_lock(world.store)
    , m_again([this] { giveBack(); }, kFirstPauseMs)
{
}

void Rebooter::reboot(const QString &group, int delayMs, Done done)
{
    if (m_isOfBefore)
        return done(fail(
            code::conflict,
            QStringLiteral(
                "Error locking: the slot from this node's last reboot has not been released yet")));
    m_lock.take(
        group, m_machineId,
        [this, group, delayMs, done = std::move(done)](const Result<Claim> &claim) {
            if (claim)
                return wait(*claim, delayMs, done);
            const Error refusal = claim.error().during(QStringLiteral("Error locking"));
            if (refusal.code != code::conflict)
                return done(fail(refusal));
            // A slot that was taken for this machine beforehand counts from this read on. One that
            // a pending reboot uses is not used twice.
            m_lock.peek(
                group, [this, delayMs, done, refusal](const Result<RebootLock::State> &state) {
                    if (!state)
                        return done(fail(state.error().during(QStringLiteral("Error locking"))));
                    if (!state->semaphore.holds(m_machineId) || isWaiting())
                        return done(fail(refusal));
                    wait(Claim{state->key, m_machineId, state->index}, delayMs, done);
                });
        });
}

void Rebooter::wait(const Claim &claim, int delayMs, const Done &done)
{
    qCInfo(lcUpdate).noquote() << "acquired the reboot lock" << claim.key << "at index"
                               << claim.fence << "and will reboot in" << delayMs / 1000 << "s";
    ++m_waiting;
    QTimer::singleShot(delayMs, this, [this, claim, done] {
        --m_waiting;
        act(claim, done, kLooks);
    });
}

void Rebooter::rebootHolding(const Claim &claim, const Done &done)
{
    act(claim, done, kLooks);
}

void Rebooter::act(const Claim &claim, const Done &done, int looksLeft)
{
    const Moment asked{m_world.clock.monotonicMs(), m_world.clock.wallUs()};
    m_lock.check(claim, [this, claim, done, looksLeft, asked](const Result<void> &held) {
        if (!held)
            return refuse(held.error(), done);
        const bool isNew = isFresh(asked);
        if (!isNew && looksLeft > 1)
            return act(claim, done, looksLeft - 1);
        if (!isNew)
            return refuse(
                {code::deadline,
                 QStringLiteral("the store is too slow to confirm the holder of the reboot lock"),
                 {},
                 nullptr},
                done);
        qCInfo(lcUpdate) << "rebooting";
        m_world.power.reboot([done](const Result<void> &under) {
            done(under ? under : fail(under.error().during(QStringLiteral("Error rebooting"))));
        });
    });
}

bool Rebooter::isFresh(const Moment &asked) const
{
    return m_world.clock.monotonicMs() - asked.monotonicMs <= kFreshMs &&
           m_world.clock.wallUs() - asked.wallUs <= kFreshMs * 1000;
}

void Rebooter::refuse(const Error &why, const Done &done)
{
    qCWarning(lcUpdate).noquote() << "not rebooting:" << why.text();
    done(fail(why.during(QStringLiteral("Error rebooting"))));
}

void Rebooter::releaseAfterBoot()
{
    m_isOfBefore = true;
    m_isReleaseDue = m_isReleaseDeferred;
    if (!m_isReleaseDeferred && !std::exchange(m_isGivingBack, true))
        giveBack();
}

void Rebooter::deferRelease(bool isDeferred)
{
    m_isReleaseDeferred = isDeferred;
    if (m_isReleaseDue)
        releaseAfterBoot();
}

void Rebooter::giveBack()
{
    m_lock.groupsOf(m_machineId, [this](const Result<QStringList> &groups) {
        if (!groups)
            return tryAgain();
        if (!groups->isEmpty())
            return release(groups->first());
        m_isOfBefore = m_isGivingBack = false;
        Q_EMIT released();
    });
}

void Rebooter::release(const QString &group)
{
    m_lock.release(group, m_machineId, [this](const Result<RebootLock::State> &state) {
        if (!state)
            return tryAgain();
        qCInfo(lcUpdate).noquote()
            << "the node has rebooted; its slot in" << state->key << "was released";
        giveBack(); // there may be another one
    });
}

void Rebooter::tryAgain()
{
    m_again.setInterval(qMin(m_again.interval() * 2, kLongestPauseMs));
    m_again.start();
}

} // namespace qd::update
