// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/single_shot_timer.h"

#include "unit_home.h"

#include <QUrl>
#include <qqmlregistration.h>

namespace qd::models {

/// A unit file that is being written: its text, what is wrong with each line, and its way to where
/// it is kept: the cluster, or one node. Checked a moment after the last key. Before it is written
/// over another text, review() shows what would change, also by what others have done meanwhile.
class UnitDraft : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(QString name READ name WRITE setName NOTIFY edited)
    Q_PROPERTY(QString text READ text WRITE setText NOTIFY edited)
    Q_PROPERTY(bool existing READ isExisting NOTIFY opened)
    Q_PROPERTY(bool dirty READ isDirty NOTIFY edited)
    Q_PROPERTY(bool busy READ isBusy NOTIFY busyChanged)
    Q_PROPERTY(QVariantList diagnostics READ diagnostics NOTIFY checked)
    Q_PROPERTY(int errorCount READ errorCount NOTIFY checked)
    Q_PROPERTY(QString checkTrouble READ checkTrouble NOTIFY checked)
    Q_PROPERTY(bool ofNode READ isOfNode NOTIFY opened)
    Q_PROPERTY(bool fitsCluster READ fitsCluster NOTIFY edited)
    Q_PROPERTY(bool full READ isFull NOTIFY opened)
    Q_PROPERTY(QString path READ path NOTIFY opened)
    Q_PROPERTY(bool written READ isWritten NOTIFY opened)
    Q_PROPERTY(QVariantList files READ files NOTIFY opened)
    Q_PROPERTY(bool reviewing READ isReviewing NOTIFY reviewed)
    Q_PROPERTY(bool overtaken READ isOvertaken NOTIFY reviewed)
    Q_PROPERTY(QVariantList changes READ changes NOTIFY reviewed)
    Q_PROPERTY(QVariantList theirChanges READ theirChanges NOTIFY reviewed)
public:
    explicit UnitDraft(QObject *parent = nullptr);

    void setClient(session::Client *client);
    /// Names that are offered where an option takes units.
    void setKnownUnits(std::function<QStringList()> units) { m_knownUnits = std::move(units); }
    QString name() const { return m_name; }
    void setName(const QString &name);
    QString text() const { return m_text; }
    void setText(const QString &text);
    /// The unit is the one that was opened: submitting replaces it. Under another name it is a new
    /// one.
    bool isExisting() const { return !m_openedName.isEmpty() && m_name == m_openedName; }
    bool isDirty() const { return m_text != m_original; }
    bool isBusy() const { return m_busy; }
    /// {line, severity ("Error", "Warning"), message} in line order.
    QVariantList diagnostics() const { return m_diagnostics; }
    int errorCount() const { return m_errorCount; }
    /// Why the check itself did not come about; empty = it did.
    QString checkTrouble() const { return m_checkTrouble; }

    /// A unit of one node, not of the cluster.
    bool isOfNode() const { return !m_nodeId.isEmpty(); }
    /// A new unit of one node which the cluster could run as well, wherever there is room (F14).
    bool fitsCluster() const;
    /// Of a node: the whole unit file; else its drop-in.
    bool isFull() const { return m_full; }
    /// Of a node: the file that is written.
    QString path() const { return m_kept.path; }
    /// Of a node: there is such a file already, which revert would take away.
    bool isWritten() const { return !m_kept.sum.isEmpty(); }
    /// Of a node: {path, text} of each file that the unit is made of, as they count.
    QVariantList files() const;

    bool isReviewing() const { return m_reviewing; }
    /// Somebody else has changed it since it was opened.
    bool isOvertaken() const { return m_overtaken; }
    /// From what is there to what was written, and what others have changed: rows of a line diff.
    QVariantList changes() const { return m_changes; }
    QVariantList theirChanges() const { return m_theirChanges; }

    Q_INVOKABLE void openNew();
    /// Opens a local file as a new unit, or as a change to the known unit of the same name.
    Q_INVOKABLE void openFile(const QUrl &url, const QString &nodeId);
    Q_INVOKABLE bool saveFile(const QUrl &url);
    /// Loads the text of a unit of the cluster.
    Q_INVOKABLE void openExisting(const QString &name);
    /// Loads what an edit of a node's unit writes.
    Q_INVOKABLE void openOnNode(const QString &nodeId, const QString &name, bool full);
    Q_INVOKABLE void openNewOnNode(const QString &nodeId);
    /// What is written for a node becomes a new unit of the cluster.
    Q_INVOKABLE void giveToCluster();
    /// A rollout has the text and gives it to the unit, step by step, or takes it back.
    Q_INVOKABLE void rolledOut();
    /// Looks at what is there now, then tells by reviewed().
    Q_INVOKABLE void review();
    Q_INVOKABLE void endReview();
    /// Writes it. `thenStart`: submitted() tells that it is to be started, too.
    Q_INVOKABLE void submit(bool thenStart);

    /// {from, to, items: [{text, insert, note}]} at the cursor.
    Q_INVOKABLE QVariantMap suggest(int cursor) const;
    /// What the option at the cursor is for.
    Q_INVOKABLE QVariantMap help(int cursor) const;

Q_SIGNALS:
    void opened();
    void edited();
    void checked();
    void busyChanged();
    void reviewed();
    void submitted(const QString &name, bool thenStart);
    void failed(const QString &what, const QString &why);

private:
    void goHome(const QString &nodeId, bool full);
    void openKept(const QString &name, const std::optional<QString> &newText = {});
    QString fullName() const;
    void check();
    void setBusy(bool busy);
    void show(const KeptText &kept, bool existing);
    void showReview(const KeptText &now);
    void take(const QList<UnitDiagnostic> &found);
    void written(const QString &name, const QString &text, bool thenStart);

    QPointer<session::Client> m_client;
    std::unique_ptr<UnitHome> m_home;
    std::function<QStringList()> m_knownUnits;
    QString m_nodeId; ///< empty: the cluster
    bool m_full = true;
    SingleShotTimer m_pause;
    QString m_name;
    QString m_text;
    QString m_original;
    KeptText m_kept;     ///< as it was opened
    KeptText m_over;     ///< what a review has found, and a write takes the place of
    QString m_rolledOut; ///< the unit may have it by now, and nobody else has changed it
    QVariantList m_diagnostics;
    QVariantList m_changes;
    QVariantList m_theirChanges;
    QString m_checkTrouble;
    int m_errorCount = 0;
    QString m_openedName; ///< of the unit that this is; empty = a new one
    bool m_busy = false;
    bool m_reviewing = false;
    bool m_overtaken = false;
    quint64 m_round = 0;   ///< an answer about an older text does not count
    quint64 m_opening = 0; ///< nor does one for a unit that is no longer wanted
};

} // namespace qd::models
