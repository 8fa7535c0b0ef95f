// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "shared/async/task.h"

namespace qd::models {

/// Actions on one or more cluster units. Destroying units can be undone.
class UnitActions : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT

public:
    using FeatureModel::FeatureModel;

    /// The units whose state allows the verb: start, stop, restart, load, unload or destroy.
    Q_INVOKABLE QStringList applicable(const QString &verb, const QStringList &units) const;
    /// Applies the verb to each unit in turn, and reports each failure.
    Q_INVOKABLE void run(const QString &verb, const QStringList &units);
    /// The lowest number that is not the name of an instance of the template.
    Q_INVOKABLE QString nextInstance(const QString &templateName) const;
    /// The units that running actions have not finished with.
    Q_INVOKABLE QStringList pending() const { return m_pending; }

protected:
    void setClient(session::Client *client) override;

private:
    struct DestroyedUnit {
        QString name;
        QString text;
        Unit::Target desired = Unit::Target::Inactive;
        bool isResubmitted = false; ///< an earlier undo got this far
    };
    using Destroyed = std::shared_ptr<QList<DestroyedUnit>>;

    Task<> apply(QString verb, QStringList units);
    Task<> destroy(QStringList units);
    Task<> restore(Destroyed units);
    Task<> restoreFirst(Destroyed units);
    void offerUndo(const Destroyed &units);

    session::Client *m_client = nullptr;
    QStringList m_pending;
    std::unique_ptr<QObject> m_taskOwner; ///< destroyed with the client, which cancels the tasks
};

} // namespace qd::models
