using ClusterMonitor.NodeAgent.Snmp;
using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

public sealed class BerReaderTests
{
    private static readonly FsCheck.Config Seeded =
        FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(300).WithQuietOnSuccess(true);

    private static readonly CommunitySecurityModel Security = new(SnmpVersion.V2c, "public");

    private static readonly Gen<byte> Bytes = Gen.Choose(0, 255).Select(n => (byte)n);

    // The shift makes every encoded length equally likely.
    private static readonly Gen<ulong> Numbers =
        from bytes in Bytes.ArrayOf(8)
        from shift in Gen.Choose(0, 63)
        select BitConverter.ToUInt64(bytes) >> shift;

    private static readonly Gen<SnmpOid> Oids =
        from first in Gen.Choose(0, 2)
        from second in Gen.Choose(0, first == 2 ? 1000 : 39)
        from length in Gen.Elements(0, 1, 9, SnmpOid.MaxLength - 2)
        from rest in Numbers.Select(n => (uint)n).ArrayOf(length)
        select new SnmpOid([(uint)first, (uint)second, .. rest]);

    private static readonly Gen<SnmpValue> Values = Gen.OneOf(
        Numbers.Select(n => new SnmpValue(SnmpType.Integer, (ulong)(int)n)),
        Numbers.Select(n => new SnmpValue(SnmpType.Counter32, (uint)n)),
        Numbers.Select(n => new SnmpValue(SnmpType.Gauge32, (uint)n)),
        Numbers.Select(n => new SnmpValue(SnmpType.TimeTicks, (uint)n)),
        Numbers.Select(n => new SnmpValue(SnmpType.Counter64, n)),
        Oids.Select(oid => new SnmpValue(SnmpType.ObjectIdentifier, Oid: oid)),
        Gen.Elements(0, 1, 127, 128, 256).SelectMany(n => Bytes.ArrayOf(n)).Select(b => new SnmpValue(SnmpType.OctetString, Bytes: b)));

    private static readonly Gen<SnmpPdu> Responses =
        from id in Numbers
        from count in Gen.Choose(0, 4)
        from variables in Oids.SelectMany(_ => Values, (oid, value) => new SnmpVariable(oid, value)).ArrayOf(count)
        select new SnmpPdu(SnmpPduType.Response, (int)id, SnmpErrorStatus.NoError, 0, [.. variables]);

    [Fact]
    public void Encoded_response_round_trips() => Prop.ForAll(Responses.ToArbitrary(), pdu => Assert.Equal(
        pdu.Variables.Select(NetSnmp.Format),
        Security.Decode(SnmpResponseEncoder.Encode(pdu), pdu.RequestId)!.Variables.Select(NetSnmp.Format))).Check(Seeded);

    [Fact]
    public void Truncated_response_is_rejected() => Prop.ForAll(Responses.ToArbitrary(), Numbers.ToArbitrary(), (pdu, position) =>
    {
        var bytes = SnmpResponseEncoder.Encode(pdu);
        Assert.Throws<InvalidDataException>(() => Security.Decode(bytes.AsSpan(0, (int)(position % (ulong)bytes.Length)), pdu.RequestId));
    }).Check(Seeded);

    [Fact]
    public void Corrupted_response_is_decoded_or_rejected_as_invalid_data() =>
        Prop.ForAll(Responses.ToArbitrary(), Numbers.ToArbitrary(), Bytes.ToArbitrary(), (pdu, position, replacement) =>
        {
            var bytes = SnmpResponseEncoder.Encode(pdu);
            bytes[position % (ulong)bytes.Length] = replacement;
            return Record.Exception(() => Security.Decode(bytes, pdu.RequestId)) is null or InvalidDataException;
        }).Check(Seeded);

    [Theory]
    [InlineData("4104FFFFFFFF", 4294967295)] // No leading zero
    [InlineData("020400000005", 5)] // Redundant leading zeros
    [InlineData("0282000180", -128)] // Long form for a short length
    public void Nonstandard_number_is_accepted(string hex, long expected) =>
        Assert.Equal(expected, new BerReader(Convert.FromHexString(hex)).ReadValue().Number);

    [Theory]
    [InlineData("04800000")] // Indefinite length
    [InlineData("0484FFFFFFFF00")] // Length beyond the input
    [InlineData("0200")] // Empty integer
    [InlineData("4609010000000000000000")] // 65 bits
    [InlineData("06022B81")] // Unfinished sub-identifier
    [InlineData("06062B9080808000")] // Sub-identifier of 33 bits
    public void Malformed_value_is_rejected(string hex) =>
        Assert.Throws<InvalidDataException>(() => new BerReader(Convert.FromHexString(hex)).ReadValue());

    [Theory]
    [InlineData("410D0A4200FF", "A B")]
    [InlineData("42FC726F", "B\uFFFDro")]
    [InlineData("42C3BC726F", "Büro")]
    [InlineData("1B41", "\uFFFDA")]
    public void Text_is_decoded_as_one_printable_line(string hex, string expected) =>
        Assert.Equal(expected, new SnmpValue(SnmpType.OctetString, Bytes: Convert.FromHexString(hex)).GetText(100));
}
