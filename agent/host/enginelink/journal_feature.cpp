// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/enginelink/journal_feature.h"

#include "agent/host/enginelink/log_forwarder.h"
#include "agent/host/journal/journal_methods.h"

namespace qd::enginelink {

control::Feature startJournalMethods(const control::FeatureContext &context)
{
    auto handlers = std::make_unique<control::JournalMethods>(
        context.journalDirectory,
        journalControlSocket(context.journalDirectory, context.engineSocket));
    handlers->addTo(context.methods);
    return handlers;
}

} // namespace qd::enginelink
