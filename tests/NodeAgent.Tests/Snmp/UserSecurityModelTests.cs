using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

[LinuxOnly]
public sealed class UserSecurityModelTests
{
    private const UsmFlags AuthPriv = UsmFlags.Authenticated | UsmFlags.Encrypted;

    private static readonly byte[] EngineId = [0x80, 0, 0, 1, 2];
    private static readonly UsmKeys Keys = UsmKeys.FromPasswords(SnmpAuthProtocol.Sha1, "secret-auth", "secret-priv").Localize(EngineId);
    private static readonly SnmpRequest Request = new(SnmpPduType.Get, []);
    private static readonly SnmpPdu Response = new(SnmpPduType.Response, 1, SnmpErrorStatus.NoError, 0, []);

    private static readonly SnmpTarget Target =
        new("::1") { Version = SnmpVersion.V3, User = "monitor", AuthPassword = "secret-auth", PrivacyPassword = "secret-priv" };

    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch);
    private readonly UserSecurityModel _security;

    public UserSecurityModelTests()
    {
        _security = new UserSecurityModel(Target, _clock);
        _security.Decode(SnmpResponseEncoder.EncodeV3(Response with { Type = SnmpPduType.Report }, EngineId, UsmFlags.None, Keys), 1);
    }

    [Fact]
    public void Engine_time_advances_with_the_local_clock()
    {
        _clock.Advance(TimeSpan.FromHours(1));
        Assert.Equal(3700, UsmMessage.Parse(_security.Encode(Request, 2)).EngineTime);
    }

    [Fact]
    public void Engine_time_is_reset_by_a_device_that_does_not_count_its_boots()
    {
        SnmpVariable notInTimeWindows = new(SnmpOid.Parse("1.3.6.1.6.3.15.1.1.2.0"), new SnmpValue(SnmpType.Counter32));
        var report = Response with { Type = SnmpPduType.Report, Variables = [notInTimeWindows] };
        _security.Decode(SnmpResponseEncoder.EncodeV3(report, EngineId, UsmFlags.Authenticated, Keys, time: 5), 1);
        Assert.Equal(5, UsmMessage.Parse(_security.Encode(Request, 2)).EngineTime);
    }

    [Fact]
    public void Response_with_any_modified_byte_is_not_accepted()
    {
        var bytes = SnmpResponseEncoder.EncodeV3(Response, EngineId, AuthPriv, Keys);
        Assert.NotNull(_security.Decode(bytes, 1));
        for (var i = 0; i < bytes.Length; i++)
        {
            SnmpPdu? pdu = null;
            bytes[i] ^= 1;
            Assert.True(Record.Exception(() => pdu = _security.Decode(bytes, 1)) is null or InvalidDataException);
            Assert.Null(pdu);
            bytes[i] ^= 1;
        }
    }

    [Fact]
    public void Response_with_a_lower_security_level_is_rejected() => Assert.All(
        [UsmFlags.None, UsmFlags.Authenticated],
        flags => Assert.Throws<InvalidDataException>(
            () => _security.Decode(SnmpResponseEncoder.EncodeV3(Response, EngineId, flags, Keys), 1)));

    [Fact]
    public void Replayed_response_is_ignored() =>
        Assert.Null(_security.Decode(SnmpResponseEncoder.EncodeV3(Response, EngineId, AuthPriv, Keys), 2));

    [Fact]
    public void Privacy_without_authentication_is_rejected() =>
        Assert.Throws<SnmpException>(() => new UserSecurityModel(Target with { AuthPassword = "" }, _clock).Encode(Request, 1));

    [Fact]
    public void Target_is_formatted_without_credentials() => Assert.Equal("[::1]:161", Target.ToString());
}
