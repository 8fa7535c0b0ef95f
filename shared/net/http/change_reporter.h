// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/http/answer.h"
#include "shared/net/http/change.h"

#include <functional>
#include <memory>

namespace qd::http {

/// Reports changes to an observer once their final status is known.
class ChangeReporter {
public:
    using Observer = std::function<void(const Change &)>;

    void setObserver(Observer observer) { *m_observer = std::move(observer); }

    /// Returns an answer that reports `change` with the status that it sends, even if the client
    /// has disconnected by then. Nothing is reported after this object has been destroyed.
    Answer track(const Answer &answer, Change change) const;

private:
    std::shared_ptr<Observer> m_observer = std::make_shared<Observer>();
};

} // namespace qd::http
