using System.Formats.Asn1;
using System.Security.Cryptography;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>The User-based Security Model of SNMPv3 (RFC 3414), including engine discovery and time synchronization.</summary>
internal sealed class UserSecurityModel(SnmpTarget target, TimeProvider timeProvider) : ISnmpSecurityModel
{
    private const UsmFlags SecurityLevelMask = UsmFlags.Authenticated | UsmFlags.Encrypted;
    private const string UnsupportedSecLevels = "1.3.6.1.6.3.15.1.1.1.0";
    private const string NotInTimeWindows = "1.3.6.1.6.3.15.1.1.2.0";
    private const string UnknownUserNames = "1.3.6.1.6.3.15.1.1.3.0";
    private const string UnknownEngineIds = "1.3.6.1.6.3.15.1.1.4.0";
    private const string WrongDigests = "1.3.6.1.6.3.15.1.1.5.0";
    private const string DecryptionErrors = "1.3.6.1.6.3.15.1.1.6.0";

    private static readonly SnmpRequest DiscoveryRequest = new(SnmpPduType.Get, []);

    private readonly byte[] _user = Encoding.UTF8.GetBytes(target.User);
    private readonly UsmFlags _level = (target.AuthPassword == "" ? UsmFlags.None : UsmFlags.Authenticated)
        | (target.PrivacyPassword == "" ? UsmFlags.None : UsmFlags.Encrypted);

    private UsmKeys? _masterKeys;
    private Engine? _engine;

    public string TimeoutHint => _engine is null ? "that the address is correct and SNMPv3 is enabled on the device"
        : _level.HasFlag(UsmFlags.Encrypted) ? "the privacy password and protocol (devices drop requests that fail decryption)"
        : "the user and its access rights on the device";

    public void Reset() => _engine = null;

    public byte[] Encode(SnmpRequest request, int requestId)
    {
        if (_level == UsmFlags.Encrypted)
        {
            throw new SnmpException(SnmpFailure.Authentication, "a privacy password requires an authentication password");
        }

        var message = new UsmMessage { Id = requestId, Flags = UsmFlags.Reportable };
        if (_engine is not { } engine)
        {
            message.Payload = EncodeScopedPdu([], DiscoveryRequest, requestId);
            return message.Encode();
        }

        message.Flags |= _level;
        message.EngineId = engine.Id;
        message.EngineBoots = engine.Boots;
        message.EngineTime = (int)Math.Min(int.MaxValue, engine.Time + timeProvider.GetElapsedTime(engine.Timestamp).TotalSeconds);
        message.User = _user;
        message.Payload = EncodeScopedPdu(engine.Id, request, requestId);
        if (engine.Keys is not { } keys)
        {
            return message.Encode();
        }

        if (_level.HasFlag(UsmFlags.Encrypted))
        {
            message.Salt = RandomNumberGenerator.GetBytes(UsmKeys.SaltBytes);
            message.Payload = keys.Encrypt(message.Payload, message.EngineBoots, message.EngineTime, message.Salt);
        }

        message.Mac = new byte[keys.MacBytes];
        var bytes = message.Encode();
        keys.Sign(bytes, UsmMessage.Parse(bytes).GetMacOffset(bytes));
        return bytes;
    }

    public SnmpPdu? Decode(ReadOnlySpan<byte> message, int requestId)
    {
        var parsed = UsmMessage.Parse(message);
        if (parsed.Id != requestId)
        {
            return null;
        }

        var scopedPdu = new BerReader(Unprotect(parsed, message)).ReadSequence();
        scopedPdu.ReadOctetString(); // contextEngineID
        scopedPdu.ReadOctetString(); // contextName
        var pdu = SnmpPdu.Read(ref scopedPdu);
        if (pdu.Type == SnmpPduType.Report)
        {
            ThrowIfRejected(pdu);
        }
        else if (pdu.Type != SnmpPduType.Response || pdu.RequestId != requestId || _engine is null)
        {
            throw new InvalidDataException("the PDU is not a response");
        }
        else if ((parsed.Flags & SecurityLevelMask) != _level)
        {
            throw new InvalidDataException("the security level does not match");
        }

        Synchronize(parsed);
        return pdu;
    }

    private static byte[] EncodeScopedPdu(byte[] engineId, SnmpRequest request, int requestId)
    {
        var writer = new AsnWriter(AsnEncodingRules.BER);
        using (writer.PushSequence())
        {
            writer.WriteOctetString(engineId);
            writer.WriteOctetString([]);
            request.WriteTo(writer, requestId);
        }

        return writer.Encode();
    }

    private ReadOnlySpan<byte> Unprotect(UsmMessage message, ReadOnlySpan<byte> bytes)
    {
        if ((message.Flags & SecurityLevelMask) == UsmFlags.None)
        {
            return message.Payload;
        }

        if (_engine?.Keys is not { } keys || message.Mac.Length != keys.MacBytes || !keys.Verify(bytes, message.GetMacOffset(bytes)))
        {
            throw new InvalidDataException("the message failed authentication");
        }

        if (!message.Flags.HasFlag(UsmFlags.Encrypted))
        {
            return message.Payload;
        }

        if (message.Salt.Length != UsmKeys.SaltBytes)
        {
            throw new InvalidDataException("the privacy parameters are invalid");
        }

        return keys.Decrypt(message.Payload, message.EngineBoots, message.EngineTime, message.Salt);
    }

    private void ThrowIfRejected(SnmpPdu report)
    {
        var counter = report.Variables is [var first, ..] ? first.Oid.ToString() : "";

        // Devices differ in which report they send in response to discovery.
        if (_engine is null || counter is UnknownEngineIds or NotInTimeWindows)
        {
            return;
        }

        var reason = counter switch
        {
            UnknownUserNames => "does not recognize the SNMPv3 user",
            WrongDigests => "rejected the authentication password or protocol",
            DecryptionErrors => "cannot decrypt the request; check the privacy password and protocol (must be AES-128)",
            UnsupportedSecLevels => "does not support this security level for the user; check the authentication and privacy settings",
            _ => throw new SnmpException(SnmpFailure.InvalidResponse, $"{target} rejected the request with report {counter}".TrimEnd()),
        };
        throw new SnmpException(SnmpFailure.Authentication, $"{target} {reason}");
    }

    // Unlike in RFC 3414, section 3.2, the clock may move backward, because many devices do not persist their boot count. The random
    // message ID, which the MAC covers, prevents replays.
    private void Synchronize(UsmMessage message)
    {
        if (message.EngineId.IsEmpty || message.EngineBoots < 0 || message.EngineTime < 0)
        {
            throw new InvalidDataException("the engine ID or time is invalid");
        }

        var id = message.EngineId.ToArray();
        var keys = _engine is { } engine && message.EngineId.SequenceEqual(engine.Id) ? engine.Keys : CreateKeys(id);
        _engine = new Engine(id, keys, message.EngineBoots, message.EngineTime, timeProvider.GetTimestamp());
    }

    private UsmKeys? CreateKeys(byte[] engineId)
    {
        if (!_level.HasFlag(UsmFlags.Authenticated))
        {
            return null;
        }

        _masterKeys ??= UsmKeys.FromPasswords(target.AuthProtocol, target.AuthPassword, target.PrivacyPassword);
        return _masterKeys.Localize(engineId);
    }

    /// <param name="Timestamp">The local timestamp at which the engine reported <paramref name="Time"/>.</param>
    private sealed record Engine(byte[] Id, UsmKeys? Keys, int Boots, int Time, long Timestamp);
}
