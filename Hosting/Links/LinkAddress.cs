namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// The host and port of an actor system, used to look up links. The system name and protocol are omitted because they are the same for all
/// systems.
/// </summary>
/// <param name="Host">The lowercase host. IPv6 addresses include brackets, as in <see cref="Address"/>.</param>
internal readonly record struct LinkAddress(string Host, int Port)
{
    /// <summary>The protocol of all addresses. Plaintext connections are not supported.</summary>
    public const string Protocol = "akka.ssl.tcp";

    public static LinkAddress From(Address address) => new(address.Host ?? "", address.Port ?? 0);

    public static LinkAddress Parse(string text) =>
        HostPort.TryParse(text, null, out var value, out var error)
            ? From(Address.Parse($"{Protocol}://{AkkaConfig.SystemName}@{value}"))
            : throw new InvalidDataException($"invalid address \"{text}\": {error}");

    public Address ToAddress(string protocol = Protocol) => new(protocol, AkkaConfig.SystemName, Host, Port);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");
}
