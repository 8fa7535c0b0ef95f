// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/reboot/engine/admission.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {

/// The input is stored both as a ticket and as a semaphore.
Target rebootTicketTarget()
{
    const auto seeds = [] {
        return QByteArrayList{
            update::encodeTicket({}), update::toJson({0, 1, QStringList{"other"}})};
    };
    const auto run = [](const QByteArray &input) {
        update::RebootFacts facts;
        facts.members = {{"self", "self"}, {"other", "other"}};
        facts.voters = {"self", "other"};
        facts.add({update::kTicketDirectory + "/other", input, false, 1, 1});
        facts.add({update::semaphoreKey({}), input, false, 2, 2});
        update::Ticket own;
        own.order = 3;
        const update::Admission admission = update::admit(facts, "self", own);
        const bool isUnsafe = admission.reason.isEmpty() && facts.leaving().contains("other");
        return Finding{
            isUnsafe ? "both voters may reboot" : "",
            QByteArray::number(int(admission.obstacle)) + '/' +
                QByteArray::number(update::rebootQueues(facts).size())};
    };
    return {"reboot-ticket", seeds, run};
}

} // namespace qd::fuzz
