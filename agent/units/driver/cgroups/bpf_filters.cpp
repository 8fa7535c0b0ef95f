// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/cgroups/bpf_filters.h"

#include "shared/os/file_descriptor.h"
#include "shared/os/files.h"

#include <QFile>
#include <QtEndian>
#include <array>
#include <cstring>
#include <fcntl.h>
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <sys/syscall.h>

namespace qd::units {
namespace {

using BpfCode = QList<bpf_insn>;

/// How an engine recognizes its programs among those of a cgroup.
constexpr char kBpfProgramName[] = "qd_unit_filter";
/// The kernel's limit for one hook of one cgroup.
constexpr size_t kMaxBpfPrograms = 64;

/// The kernel requires that the unused part of the union is zero.
bpf_attr emptyBpfRequest()
{
    bpf_attr request;
    memset(&request, 0, sizeof request);
    return request;
}

int callBpf(bpf_cmd command, bpf_attr &request)
{
    return int(syscall(SYS_bpf, command, &request, sizeof request));
}

bpf_insn bpfOp(int code, quint8 target, quint8 source, qsizetype offset, qint32 value)
{
    return {quint8(code), target, source, qint16(offset), value};
}

bpf_insn bpfSet(quint8 target, qint32 value)
{
    return bpfOp(BPF_ALU64 | BPF_MOV | BPF_K, target, 0, 0, value);
}

bpf_insn bpfCopy(quint8 target, quint8 source)
{
    return bpfOp(BPF_ALU64 | BPF_MOV | BPF_X, target, source, 0, 0);
}

bpf_insn bpfLoadField(quint8 target, quint8 pointer, qsizetype offset)
{
    return bpfOp(BPF_LDX | BPF_MEM | BPF_W, target, pointer, offset, 0);
}

bpf_insn bpfCall(bpf_func_id function)
{
    return bpfOp(BPF_JMP | BPF_CALL, 0, 0, 0, function);
}

BpfCode bpfStackAddress(quint8 target, qint32 offset)
{
    return {bpfCopy(target, BPF_REG_10), bpfOp(BPF_ALU64 | BPF_ADD | BPF_K, target, 0, 0, offset)};
}

BpfCode bpfVerdict(bool passes)
{
    return {bpfSet(BPF_REG_0, passes ? 1 : 0), bpfOp(BPF_JMP | BPF_EXIT, 0, 0, 0, 0)};
}

/// Runs `body` unless the register and the value satisfy `condition`, such as BPF_JNE.
BpfCode bpfUnless(quint8 target, int condition, qint32 value, const BpfCode &body)
{
    return BpfCode{bpfOp(BPF_JMP | condition | BPF_K, target, 0, body.size(), value)} + body;
}

/// The key of a longest-prefix-match map. With the family first, one map serves both families.
struct PrefixKey {
    static constexpr quint32 kFamilyBits = 32;

    quint32 bits = 0; ///< how many of the following bits count
    quint32 isIpv6 = 0;
    std::array<char, 16> address = {};
};

Result<FileDescriptor> makePrefixMap(const QList<unitfile::IpPrefix> &prefixes)
{
    const quint8 present = 1;
    bpf_attr creation = emptyBpfRequest();
    creation.map_type = BPF_MAP_TYPE_LPM_TRIE;
    creation.key_size = sizeof(PrefixKey);
    creation.value_size = sizeof present;
    creation.max_entries = quint32(prefixes.size()) + 1; // it must not be 0
    creation.map_flags = BPF_F_NO_PREALLOC;
    FileDescriptor map(callBpf(BPF_MAP_CREATE, creation));
    if (!map.isValid())
        return errnoFailure("cannot create a BPF map");

    for (const unitfile::IpPrefix &prefix : prefixes) {
        PrefixKey key{PrefixKey::kFamilyBits + quint32(prefix.length), prefix.isIpv6()};
        Q_ASSERT(size_t(prefix.address.size()) <= key.address.size());
        std::ranges::copy(prefix.address, key.address.begin());
        bpf_attr update = emptyBpfRequest();
        update.map_fd = quint32(map.get());
        update.key = quintptr(&key);
        update.value = quintptr(&present);
        if (callBpf(BPF_MAP_UPDATE_ELEM, update) != 0)
            return errnoFailure("cannot fill a BPF map");
    }
    return map;
}

/// Builds the key of the packet's peer on the stack, and looks it up in the two maps.
BpfCode addressProgram(bpf_attach_type hook, int allowedMap, int deniedMap)
{
    constexpr qint32 key = -qint32(sizeof(PrefixKey));
    const auto store = [](size_t field, qint32 value) {
        return bpfOp(BPF_ST | BPF_MEM | BPF_W, BPF_REG_10, 0, key + qint32(field), value);
    };
    const auto verdictIfIn = [](int map, bool passes) {
        const BpfCode mapArgument{
            bpfOp(BPF_LD | BPF_DW | BPF_IMM, BPF_REG_1, BPF_PSEUDO_MAP_FD, 0, map), {}};
        return mapArgument + bpfStackAddress(BPF_REG_2, key) +
               BpfCode{bpfCall(BPF_FUNC_map_lookup_elem)} +
               bpfUnless(BPF_REG_0, BPF_JEQ, 0, bpfVerdict(passes));
    };

    BpfCode code{store(offsetof(PrefixKey, bits), PrefixKey::kFamilyBits + 128)};
    for (size_t field = offsetof(PrefixKey, isIpv6); field < sizeof(PrefixKey); field += 4)
        code += store(field, 0);

    // skb_load_bytes(packet, offset, destination, size); the packet is already in register 1.
    const bool isIngress = hook == BPF_CGROUP_INET_INGRESS;
    const qint32 peerV4 = isIngress ? offsetof(iphdr, saddr) : offsetof(iphdr, daddr);
    const qint32 peerV6 = isIngress ? offsetof(ip6_hdr, ip6_src) : offsetof(ip6_hdr, ip6_dst);
    code += {bpfSet(BPF_REG_2, peerV4), bpfSet(BPF_REG_4, 4)};
    code += bpfLoadField(BPF_REG_0, BPF_REG_1, offsetof(__sk_buff, protocol));
    code += bpfUnless(
        BPF_REG_0, BPF_JEQ, qToBigEndian<quint16>(ETH_P_IP),
        {bpfSet(BPF_REG_2, peerV6), bpfSet(BPF_REG_4, 16), store(offsetof(PrefixKey, isIpv6), 1)});
    code += bpfStackAddress(BPF_REG_3, key + qint32(offsetof(PrefixKey, address)));
    code += bpfCall(BPF_FUNC_skb_load_bytes);
    code += bpfUnless(BPF_REG_0, BPF_JEQ, 0, bpfVerdict(false));

    return code + verdictIfIn(allowedMap, true) + verdictIfIn(deniedMap, false) + bpfVerdict(true);
}

/// A request passes if one entry has its device and all the access that it asks for.
BpfCode deviceProgram(const QList<AllowedDevice> &allowed)
{
    constexpr quint8 request = BPF_REG_2, major = BPF_REG_3, minor = BPF_REG_4;
    BpfCode code{
        bpfLoadField(request, BPF_REG_1, offsetof(bpf_cgroup_dev_ctx, access_type)),
        bpfLoadField(major, BPF_REG_1, offsetof(bpf_cgroup_dev_ctx, major)),
        bpfLoadField(minor, BPF_REG_1, offsetof(bpf_cgroup_dev_ctx, minor))};

    for (const auto &[match, access] : allowed) {
        BpfCode entry = bpfVerdict(true);
        const QByteArrayList numbers = match.numbers.split(':');
        if (numbers.last() != "*")
            entry = bpfUnless(minor, BPF_JNE, numbers.last().toInt(), entry);
        if (numbers.first() != "*")
            entry = bpfUnless(major, BPF_JNE, numbers.first().toInt(), entry);

        // The request has the device's type in its lower half, and the access in its upper half.
        const int granted = (access.contains(u'r') ? BPF_DEVCG_ACC_READ : 0) |
                            (access.contains(u'w') ? BPF_DEVCG_ACC_WRITE : 0) |
                            (access.contains(u'm') ? BPF_DEVCG_ACC_MKNOD : 0);
        const int type = match.isBlock ? BPF_DEVCG_DEV_BLOCK : BPF_DEVCG_DEV_CHAR;
        code += bpfCopy(BPF_REG_0, request);
        code += bpfOp(BPF_ALU | BPF_AND | BPF_K, BPF_REG_0, 0, 0, ~(granted << 16));
        code += bpfUnless(BPF_REG_0, BPF_JNE, type, entry);
    }
    return code + bpfVerdict(false);
}

Result<FileDescriptor> loadBpfProgram(bpf_attach_type hook, const BpfCode &code)
{
    bpf_attr request = emptyBpfRequest();
    request.prog_type =
        hook == BPF_CGROUP_DEVICE ? BPF_PROG_TYPE_CGROUP_DEVICE : BPF_PROG_TYPE_CGROUP_SKB;
    request.insns = quintptr(code.constData());
    request.insn_cnt = quint32(code.size());
    request.license = quintptr("GPL");
    memcpy(request.prog_name, kBpfProgramName, sizeof kBpfProgramName);
    FileDescriptor program(callBpf(BPF_PROG_LOAD, request));
    if (!program.isValid())
        return errnoFailure("cannot load a BPF program");
    return program;
}

/// An engine that may not list the programs cannot have attached one.
std::vector<FileDescriptor> ownBpfPrograms(int cgroup, bpf_attach_type hook)
{
    std::array<quint32, kMaxBpfPrograms> ids{};
    bpf_attr query = emptyBpfRequest();
    query.query.target_fd = quint32(cgroup);
    query.query.attach_type = hook;
    query.query.prog_ids = quintptr(ids.data());
    query.query.prog_cnt = ids.size();
    const size_t count = callBpf(BPF_PROG_QUERY, query) == 0 ? query.query.prog_cnt : 0;

    std::vector<FileDescriptor> programs;
    for (size_t i = 0; i < count; ++i) {
        bpf_attr lookup = emptyBpfRequest();
        lookup.prog_id = ids.at(i);
        FileDescriptor program(callBpf(BPF_PROG_GET_FD_BY_ID, lookup));
        bpf_prog_info info{};
        bpf_attr inquiry = emptyBpfRequest();
        inquiry.info = {quint32(program.get()), sizeof info, quintptr(&info)};
        if (callBpf(BPF_OBJ_GET_INFO_BY_FD, inquiry) == 0 && !strcmp(info.name, kBpfProgramName))
            programs.push_back(std::move(program));
    }
    return programs;
}

/// Attaches the new program before it detaches the old one, so that nothing slips through. Empty
/// code only detaches.
Result<void> replaceBpfProgram(const QString &directory, bpf_attach_type hook, const BpfCode &code)
{
    const FileDescriptor cgroup(
        ::open(QFile::encodeName(directory).constData(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!cgroup.isValid() && code.isEmpty())
        return {};
    if (!cgroup.isValid())
        return fail(code::unsupported, "the unit has no cgroup of version 2");
    const auto change = [&](bpf_cmd command, const FileDescriptor &program) {
        bpf_attr request = emptyBpfRequest();
        request.target_fd = quint32(cgroup.get());
        request.attach_bpf_fd = quint32(program.get());
        request.attach_type = hook;
        // A delegated cgroup below may add programs, but cannot override this one.
        request.attach_flags = command == BPF_PROG_ATTACH ? BPF_F_ALLOW_MULTI : 0;
        return callBpf(command, request) == 0;
    };

    const std::vector<FileDescriptor> previous = ownBpfPrograms(cgroup.get(), hook);
    if (!code.isEmpty()) {
        QD_TRY_ASSIGN(program, loadBpfProgram(hook, code));
        if (!change(BPF_PROG_ATTACH, *program))
            return errnoFailure("cannot attach a BPF program");
    }
    for (const FileDescriptor &program : previous) {
        if (!change(BPF_PROG_DETACH, program))
            return errnoFailure("cannot detach a BPF program");
    }
    return {};
}

} // namespace

Result<void> filterAddresses(const QString &directory, const AddressFilter &filter)
{
    if (filter.passesAll()) {
        QD_TRY(replaceBpfProgram(directory, BPF_CGROUP_INET_INGRESS, {}));
        return replaceBpfProgram(directory, BPF_CGROUP_INET_EGRESS, {});
    }

    QD_TRY_ASSIGN(allowed, makePrefixMap(filter.allowed));
    QD_TRY_ASSIGN(denied, makePrefixMap(filter.denied));
    for (const bpf_attach_type hook : {BPF_CGROUP_INET_INGRESS, BPF_CGROUP_INET_EGRESS})
        QD_TRY(replaceBpfProgram(
            directory, hook, addressProgram(hook, allowed->get(), denied->get())));
    return {};
}

Result<void>
filterDevices(const QString &directory, const std::optional<QList<AllowedDevice>> &allowed)
{
    return replaceBpfProgram(
        directory, BPF_CGROUP_DEVICE, allowed ? deviceProgram(*allowed) : BpfCode());
}

} // namespace qd::units
