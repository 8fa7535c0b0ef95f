// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/service.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/units.h"
#include "shared/protocol/model/journal_line.h"

namespace qd::fleet {

/// unit.* of the control protocol, and the live collection `units`.
class UnitMethods : public QObject {
    Q_OBJECT
public:
    struct Setup {
        QString machineId;
        QString journalFolder; ///< this machine's journal files
    };
    /// Passes a call on to another node, with its answer back.
    using Route = std::function<void(const rpc::CallPtr &call, const QString &nodeId)>;
    /// `service` must outlive it.
    UnitMethods(Setup setup, Service &service, Route route, QObject *parent = nullptr);

    void addTo(rpc::Methods &methods);
    rpc::Collection<Unit> &units() { return m_units; }

private:
    void changed(const QSet<QString> &units);
    void list(const rpc::CallOf<api::kUnitList> &call);
    void submit(const rpc::CallOf<api::kUnitSubmit> &call);
    void destroy(const rpc::CallOf<api::kUnitDestroy> &call);
    void cat(const rpc::CallOf<api::kUnitCat> &call);
    void check(const rpc::CallOf<api::kUnitCheck> &call);
    void explain(const rpc::CallOf<api::kUnitExplain> &call);
    void status(const rpc::CallOf<api::kUnitStatus> &call);
    void statusHere(const rpc::CallOf<api::kUnitStatus> &call, const QString &unit);
    template <class Call>
    UnitRegistry::Done answerWithUnit(const Call &call);

    Setup m_setup;
    Service &m_service;
    Route m_route;
    rpc::Collection<Unit> m_units;
};

} // namespace qd::fleet
