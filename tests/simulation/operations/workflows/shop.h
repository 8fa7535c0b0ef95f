// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/simulation/operations/pods.h"

namespace qd::opsim {

/// The workflows that handle data share one application: a pod in the namespace "shop" that appends
/// numbered rows to the claims "db" and "files". This class has their common invariants.
class ShopWorkflow : public Workflow {
public:
    void extend(Agent &agent) override;
    Task<> prepare() override;
    void check() override;
    /// Until the pod runs on the current copies, and no volume has work left.
    QString unfinished() override;
    QStringList excuses() const override;
    QStringList leftovers() const override;

protected:
    /// Call it before prepare().
    static void startReplicated();
    static int rowCount();
    /// From now on, the pod may find older data. The newer data must still exist.
    static void allowRollback();
    static bool mayRollBack();
    /// Without a pod, nothing keeps the two volumes on one node.
    static void allowSplit();
    /// Ends when the namespace is gone, or another workflow has created it again.
    static Task<> deleteNamespace();
    /// The machine of the volume "shop/db"; the first if it has none.
    static const Machine &home();

private:
    bool m_isFirst = false;
};

} // namespace qd::opsim
