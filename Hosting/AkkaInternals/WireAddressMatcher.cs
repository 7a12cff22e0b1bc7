namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>
/// Compares addresses in serialized Akka messages without allocating. Addresses must be fully qualified, as in
/// <c>akka.ssl.tcp://system@host:port</c>.
/// </summary>
internal static class WireAddressMatcher
{
    /// <summary>The prefix that Akka.Remote adds to a transport's protocol name. Handshakes omit the prefix.</summary>
    private const string ProtocolPrefix = "akka.";

    /// <summary>Determines whether an actor path starts with the given address.</summary>
    /// <param name="path">An actor path such as <c>akka.ssl.tcp://system@host:port/user/a</c>.</param>
    /// <param name="remainder">The part of the path after the address, such as <c>/user/a</c>.</param>
    public static bool StartsWithAddress(ReadOnlySpan<byte> path, Address address, out ReadOnlySpan<byte> remainder)
    {
        remainder = path;
        return TryConsume(ref remainder, address.Protocol) && TryConsume(ref remainder, "://") && TryConsume(ref remainder, address.System) && TryConsume(ref remainder, "@")
            && TryConsume(ref remainder, address.Host) && TryConsume(ref remainder, ":") && TryConsumePort(ref remainder, address)
            && remainder is [(byte)'/', ..];
    }

    /// <summary>Determines whether the <c>AddressData</c> in a cluster message matches the given address.</summary>
    public static bool MatchesMemberAddress(ReadOnlySpan<byte> addressData, Address address) =>
        Matches(addressData, address, address.Protocol);

    /// <summary>Determines whether the <c>AddressData</c> in a handshake matches the given address.</summary>
    public static bool MatchesHandshakeOrigin(ReadOnlySpan<byte> addressData, Address address) =>
        Matches(addressData, address, address.Protocol.AsSpan(ProtocolPrefix.Length));

    private static bool Matches(ReadOnlySpan<byte> addressData, Address address, ReadOnlySpan<char> protocol)
    {
        var matchCount = 0;
        for (var fields = new StrictProtobufReader(addressData); fields.MoveNext();)
        {
            var isMatch = fields.FieldNumber switch
            {
                1 => Ascii.Equals(fields.Bytes, address.System),
                2 => Ascii.Equals(fields.Bytes, address.Host),
                3 => fields.Int32Value == address.Port,
                4 => Ascii.Equals(fields.Bytes, protocol),
                _ => false,
            };
            matchCount += isMatch ? 1 : 0;
        }

        return matchCount == 4;
    }

    private static bool TryConsumePort(ref ReadOnlySpan<byte> text, Address address)
    {
        Span<char> digits = stackalloc char[11];
        return address.Port is { } port && port.TryFormat(digits, out var length, provider: CultureInfo.InvariantCulture)
            && TryConsume(ref text, digits[..length]);
    }

    private static bool TryConsume(ref ReadOnlySpan<byte> text, scoped ReadOnlySpan<char> expected)
    {
        if (text.Length < expected.Length || !Ascii.Equals(text[..expected.Length], expected))
        {
            return false;
        }

        text = text[expected.Length..];
        return true;
    }
}
