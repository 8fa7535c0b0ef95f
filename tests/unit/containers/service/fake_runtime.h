// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/service/runtime.h"

#include <QCryptographicHash>
#include <QPointer>

namespace qd::test {

class FakeAttachment final : public containers::Attachment {
public:
    void write(const QByteArray &bytes) override { input += bytes; }
    void closeInput() override { isInputClosed = true; }
    void resize(int columns, int rows) override { size = {columns, rows}; }
    void setPaused(bool paused) override { isPaused = paused; }

    QByteArray input;
    std::pair<int, int> size;
    bool isInputClosed = false;
    bool isPaused = false;
};

/// A runtime whose containers exist only as rows.
class FakeRuntime final : public containers::Runtime {
public:
    explicit FakeRuntime(QString seed)
        : m_seed(std::move(seed))
    {
    }

    Container add(const QString &name)
    {
        Container container;
        container.id =
            QCryptographicHash::hash((m_seed + name).toUtf8(), QCryptographicHash::Sha256).toHex();
        container.name = name;
        container.runtime = this->name();
        container.state = Container::State::Running;
        rows.append(container);
        Q_EMIT changed();
        return container;
    }

    QString name() const override { return QStringLiteral("native"); }
    QList<Container> containers() const override { return rows; }
    Task<containers::Started> run(api::ContainerRun request) override
    {
        if (holdsRuns) {
            auto held = fromCallback<void>([this](const auto &done) { releaseRun = done; });
            ignore(co_await held);
        }
        containers::Started started{add(request.name), request.attach ? attach() : nullptr};
        co_return std::move(started);
    }
    Task<> act(QString id, api::ContainerAction action) override
    {
        actions.append(action.verb + u' ' + action.name);
        if (action.verb == u"remove")
            rows.removeIf([&id](const Container &row) { return row.id == id; });
        co_return {};
    }
    Task<QString> inspect(QString id) override { co_return id; }
    Task<std::unique_ptr<containers::Attachment>> logs(QString, api::ContainerLogs) override
    {
        co_return attach();
    }
    Task<std::unique_ptr<containers::Attachment>> exec(QString, api::ContainerExec) override
    {
        co_return attach();
    }
    Task<containers::Counters> counters(QString) override
    {
        ++samples;
        co_return containers::Counters{.cpuUs = samples * 1'000'000, .memoryBytes = 4096};
    }

    QList<Container> rows;
    QStringList actions;
    QPointer<FakeAttachment> attachment; ///< the latest one
    qint64 samples = 0;
    bool holdsRuns = false;
    std::function<void(Result<void>)> releaseRun;

private:
    std::unique_ptr<containers::Attachment> attach()
    {
        auto made = std::make_unique<FakeAttachment>();
        attachment = made.get();
        return made;
    }

    QString m_seed;
};

} // namespace qd::test
