// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/cgroups/memory_watch.h"

#include <QFile>
#include <QSocketNotifier>
#include <QTimer>
#include <array>
#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <unistd.h>

namespace qd::units {

namespace {

/// When the counters are looked at after a group has said that it is full: the kernel has yet to
/// choose whom it ends.
constexpr std::array<int, 5> kLooksMs{0, 10, 50, 250, 1000};

/// A descriptor that can be read when the group runs out of memory; -1: there is none.
int earOf(const QString &folder)
{
    const auto path = [&folder](const char *name) {
        return QFile::encodeName(folder + QLatin1Char('/') + QLatin1String(name));
    };
    const int about = open(path("memory.oom_control").constData(), O_RDONLY | O_CLOEXEC);
    const int control = open(path("cgroup.event_control").constData(), O_WRONLY | O_CLOEXEC);
    int ear = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    const QByteArray words = QByteArray::number(ear) + ' ' + QByteArray::number(about);
    if (about < 0 || control < 0 ||
        write(control, words.constData(), size_t(words.size())) != words.size()) {
        close(ear);
        ear = -1;
    }
    close(about);
    close(control);
    return ear;
}

} // namespace

MemoryWatch::MemoryWatch(const QString &unifiedTop)
    : m_timer(std::make_unique<QTimer>())
{
    m_timer->setSingleShot(true);
    connect(m_timer.get(), &QTimer::timeout, this, &MemoryWatch::lookAgain);
    if (unifiedTop.isEmpty())
        return;
    const int watch = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    const QByteArray events = QFile::encodeName(unifiedTop + QStringLiteral("/memory.events"));
    if (inotify_add_watch(watch, events.constData(), IN_MODIFY) >= 0)
        listen(unifiedTop, watch);
    else
        close(watch);
}

MemoryWatch::~MemoryWatch()
{
    while (!m_ears.empty())
        remove(m_ears.begin()->first);
}

void MemoryWatch::add(const QString &folder)
{
    if (m_ears.contains(folder))
        return;
    if (const int ear = earOf(folder); ear >= 0)
        listen(folder, ear);
}

void MemoryWatch::remove(const QString &folder)
{
    const auto found = m_ears.find(folder);
    if (found == m_ears.end())
        return;
    found->second.notifier->setEnabled(false);
    found->second.notifier.release()->deleteLater(); // it may be what calls us
    close(found->second.file);
    m_ears.erase(found);
}

void MemoryWatch::listen(const QString &name, int file)
{
    auto notifier = std::make_unique<QSocketNotifier>(file, QSocketNotifier::Read);
    connect(notifier.get(), &QSocketNotifier::activated, this, [this, file] { heard(file); });
    m_ears.emplace(name, Ear{file, std::move(notifier)});
}

/// Several groups may speak at once, and one again and again: they are looked at together.
void MemoryWatch::heard(int file)
{
    std::array<char, 4096> news{};
    while (read(file, news.data(), news.size()) > 0) {
    }
    m_looks = 0;
    if (!m_timer->isActive() || m_timer->remainingTime() > kLooksMs[1])
        m_timer->start(kLooksMs[0]);
}

void MemoryWatch::lookAgain()
{
    if (++m_looks < kLooksMs.size())
        m_timer->start(kLooksMs.at(m_looks));
    Q_EMIT ranOut();
}

} // namespace qd::units
