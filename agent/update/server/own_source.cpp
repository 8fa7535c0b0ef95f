// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/update_server.h"

namespace qd::update {
namespace {

class OwnSource final : public Source {
public:
    explicit OwnSource(UpdateServer &server)
        : m_server(server)
    {
    }

    Task<omaha::Response> exchange(omaha::Request request) override
    {
        auto response = co_await m_server.exchange(request);
        if (!response)
            co_return fail(code::unreachable, response.error().text());
        co_return response;
    }

    Task<Piece> read(omaha::Update offer, qint64 offset, qint64 size) override
    {
        const auto bytes = co_await m_server.read(offer.sha256, offset, size);
        if (!bytes)
            co_return fail(code::unreachable, bytes.error().text());
        if (bytes->isEmpty())
            co_return fail(code::corrupt, QStringLiteral("The release file is truncated"));
        co_return Piece{bytes->left(size), bytes->size()};
    }

private:
    UpdateServer &m_server;
};

} // namespace

std::unique_ptr<Source> makeOwnSource(UpdateServer &server)
{
    return std::make_unique<OwnSource>(server);
}

} // namespace qd::update
