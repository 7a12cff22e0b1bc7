using ClusterMonitor.NodeAgent.Snmp;
using ClusterMonitor.NodeAgent.Tests.Snmp;

namespace ClusterMonitor.Fuzz.Tests.Readers;

/// <summary>Fuzzes SNMP responses. SNMPv3 messages have a valid MAC, which models a faulty or malicious device.</summary>
internal sealed class SnmpFuzzTarget : IFuzzTarget
{
    private const int RequestId = 7;
    private const string Password = "fuzzing-password";

    private static readonly byte[] EngineId = [0x80, 0, 0, 1, 2];
    private static readonly UsmKeys Keys = UsmKeys.FromPasswords(SnmpAuthProtocol.Sha256, Password, Password).Localize(EngineId);

    private static readonly SnmpPdu Report = new(
        SnmpPduType.Report, RequestId, SnmpErrorStatus.NoError, 0, [new(SnmpOid.Parse("1.3.6.1.6.3.15.1.1.4.0"), new(SnmpType.Counter32))]);

    private static readonly byte[] DiscoveryReport = SnmpResponseEncoder.EncodeV3(Report, EngineId, UsmFlags.None, Keys);

    private readonly CommunitySecurityModel _community = new(SnmpVersion.V2c, "public");
    private readonly UserSecurityModel _user = new(
        new SnmpTarget("device") { User = "monitor", AuthProtocol = SnmpAuthProtocol.Sha256, AuthPassword = Password },
        new ManualTimeProvider(DateTimeOffset.UnixEpoch));

    public string Name => "snmp";

    public IEnumerable<byte[]> GetValidInputs()
    {
        var oid = SnmpOid.Parse("1.3.6.1.2.1.31.1.1.1.6.4294967295");
        SnmpValue[] values =
        [
            new(SnmpType.Integer, ulong.MaxValue), new(SnmpType.Counter32, uint.MaxValue), new(SnmpType.Counter64, ulong.MaxValue),
            new(SnmpType.OctetString, Bytes: [.. "Gi0/1\r\n\0"u8]), new(SnmpType.ObjectIdentifier, Oid: oid),
            new(SnmpType.EndOfMibView, Bytes: []),
        ];
        var response = Report with { Type = SnmpPduType.Response, Variables = [.. values.Select(value => new SnmpVariable(oid, value))] };
        yield return SnmpResponseEncoder.Encode(response);
        yield return SnmpResponseEncoder.Encode(response with { Variables = response.Variables[..1] });
        yield return DiscoveryReport;
        yield return SnmpResponseEncoder.EncodeV3(response, EngineId, UsmFlags.Authenticated, Keys);
        yield return SnmpResponseEncoder.EncodeV3(Report, EngineId, UsmFlags.Authenticated | UsmFlags.Encrypted, Keys);
    }

    public byte[] FixUp(byte[] bytes)
    {
        try
        {
            var message = UsmMessage.Parse(bytes);
            if (message.Mac.Length == Keys.MacBytes)
            {
                Keys.Sign(bytes, message.GetMacOffset(bytes));
            }
        }
        catch (InvalidDataException)
        {
            // Only a well-formed SNMPv3 message can be signed.
        }

        return bytes;
    }

    public void Read(byte[] bytes)
    {
        _user.Reset();
        _user.Decode(DiscoveryReport, RequestId);
        ISnmpSecurityModel security = new BerReader(bytes).ReadSequence().ReadInt32() == (int)SnmpVersion.V3 ? _user : _community;
        foreach (var variable in security.Decode(bytes, RequestId)?.Variables ?? [])
        {
            _ = variable.Value.GetText(100);
        }

        // The next request contains the engine ID and time from the response.
        security.Encode(new SnmpRequest(SnmpPduType.Get, []), RequestId);
    }

    public bool IsExpectedException(Exception e) => e is InvalidDataException or SnmpException;
}
