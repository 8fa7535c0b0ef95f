// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/single_shot_timer.h"

#include "script_runner.h"

#include <QAbstractListModel>
#include <deque>
#include <qqmlregistration.h>

namespace qd::models {

/// The last lines of a script's output, inserted once per frame.
class ScriptOutput : public QAbstractListModel {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("base class")
    Q_PROPERTY(int count READ count NOTIFY countChanged)
    Q_PROPERTY(int dropped READ dropped NOTIFY countChanged)
public:
    static constexpr int kCapacity = 10'000;
    enum Role { TextRole = Qt::UserRole, KindRole };

    explicit ScriptOutput(QObject *parent = nullptr);

    int count() const { return int(m_lines.size()); }
    int dropped() const { return m_dropped; }
    Q_INVOKABLE void clear();
    /// The lines from `first` to `last`; by default, all.
    Q_INVOKABLE QString outputText(int first = 0, int last = kCapacity) const;

    int rowCount(const QModelIndex &parent = {}) const override;
    QVariant data(const QModelIndex &index, int role) const override;
    QHash<int, QByteArray> roleNames() const override;

Q_SIGNALS:
    void countChanged();

protected:
    void append(const QString &line, ScriptRunner::Kind kind);
    void flush();

private:
    struct Line {
        QString text;
        ScriptRunner::Kind kind;
    };

    SingleShotTimer m_frame;
    std::deque<Line> m_pending;
    std::deque<Line> m_lines;
    int m_dropped = 0;
};

} // namespace qd::models
