// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/live_table_model.h"
#include "script_console.h"

namespace qd::models {

struct ExtensionRow {
    Q_GADGET
    Q_PROPERTY(QString key MEMBER key)
    Q_PROPERTY(QStringList cells MEMBER cells)
    Q_PROPERTY(qint32 tone MEMBER tone)
    Q_PROPERTY(QStringList link MEMBER link)
public:
    QString key;
    QStringList cells;
    qint32 tone = Tone::Neutral;
    QStringList link; ///< the arguments of ClusterSession::showObject(), or empty
};

/// The table of one registerView(), supplied by a read-only process of its own.
class ExtensionView : public QD_LIVE_TABLE(ExtensionRow) {
    Q_OBJECT
    QML_ELEMENT
    /// Why the rows are not current; empty if they are.
    Q_PROPERTY(QString problem MEMBER m_problem NOTIFY changed)
    /// The number of rows beyond kMaxRows.
    Q_PROPERTY(int omitted MEMBER m_omitted NOTIFY changed)
    /// When the rows arrived, in ms since 1970; 0 before.
    Q_PROPERTY(double updated MEMBER m_updated NOTIFY changed)
    Q_PROPERTY(int silenceLimitMs MEMBER m_silenceMs NOTIFY changed)

public:
    static constexpr int kMaxColumns = 12;
    static constexpr int kMaxRows = 1000;
    static constexpr int kMaxCellLength = 200;
    static constexpr qsizetype kMaxMessageLength = 4 << 20;

    explicit ExtensionView(QObject *parent = nullptr);

    /// Starts the process for the view `title` of the library script `key`.
    Q_INVOKABLE void
    start(qd::models::ScriptConsole *script, const QString &key, const QString &title);
    /// Ends the process and keeps the rows.
    Q_INVOKABLE void stop();
    /// Marks every row as last known.
    Q_INVOKABLE void setStale(bool stale);

Q_SIGNALS:
    void changed();

protected:
    Tone::Value toneOfRow(const ExtensionRow &row) const override { return Tone::Value(row.tone); }

private:
    void takeMessage(const QString &json);
    void setProblem(const QString &problem);

    std::unique_ptr<ScriptRunner> m_runner;
    session::Subscription *m_rowSource = nullptr;
    QSet<QString> m_keys;
    QString m_problem;
    int m_omitted = 0;
    double m_updated = 0;
    int m_silenceMs = 40'000;
    QTimer m_silence;
};

} // namespace qd::models
