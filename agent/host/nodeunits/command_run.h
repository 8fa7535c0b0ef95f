// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/nodeunits/input_pipe.h"
#include "agent/host/nodeunits/output_pipe.h"
#include "agent/host/nodeunits/run_plan.h"
#include "agent/host/systemd/engine_bus.h"
#include "shared/net/rpc/stream.h"

#include <QPointer>

namespace qd::nodeunits {

/// A command as a unit of its own, from its start to its end. What is heard of it goes into a
/// stream, a line of JSON each (UnitRunNews); the unit does not depend on who hears it. Deletes
/// itself when there is nothing more to tell, or nobody who listens.
class CommandRun : public QObject {
    Q_OBJECT
public:
    CommandRun(
        const EngineBus::Setup &engine, RunPlan plan, const UnitRun &wish,
        std::shared_ptr<rpc::Stream> stream, QObject *parent);
    ~CommandRun() override;

private:
    void begin();
    void takeOutput();
    void giveInput();
    bool giveTerminal();
    void feed();
    void want(qint64 bytes);
    void started(const Result<QCborMap> &job);
    void look();
    void end(const QVariantMap &properties);
    void tell(const UnitRunNews &news);
    void finish();
    void fail(const Error &error);
    void pace();

    /// Its own: the engine keeps the unit's end for us as long as this is open.
    const std::shared_ptr<EngineBus> m_bus;
    RunPlan m_plan;
    const bool m_pipes;
    const bool m_reads;
    const bool m_hasTerminal;
    const bool m_waits;
    const std::shared_ptr<rpc::Stream> m_stream;
    std::unique_ptr<InputPipe> m_in; ///< null: it reads nothing
    int m_line = -1; ///< the unit's end of the terminal: what it has written is there until then
    OutputPipe m_out;
    OutputPipe m_err;
    QPointer<QObject> m_job; ///< waits for the end of the start
    bool m_isLooking = false;
    bool m_again = false;
};

} // namespace qd::nodeunits
