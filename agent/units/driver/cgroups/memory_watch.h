// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QString>
#include <map>
#include <memory>

class QSocketNotifier;
class QTimer;

namespace qd::units {

/// Tells that the kernel may have ended processes because a control group had no memory left. With
/// version 2 the group above all others knows of it; with version 1 each group with a limit says so
/// itself, a moment before it happens.
class MemoryWatch : public QObject {
    Q_OBJECT

public:
    /// `unifiedTop`: the folder of the group above all in the unified hierarchy, if that one has
    /// the memory; else empty.
    explicit MemoryWatch(const QString &unifiedTop);
    ~MemoryWatch() override;

    /// Of version 1. Asking twice is no harm.
    void add(const QString &folder);
    /// Before the group goes: its end would be told, too.
    void remove(const QString &folder);

Q_SIGNALS:
    /// Look at the counters: some may have grown.
    void ranOut();

private:
    struct Ear {
        int file = -1;
        std::unique_ptr<QSocketNotifier> notifier;
    };

    void listen(const QString &name, int file);
    void heard(int file);
    void lookAgain();

    std::map<QString, Ear> m_ears; ///< by folder
    std::unique_ptr<QTimer> m_timer;
    size_t m_looks = 0;
};

} // namespace qd::units
