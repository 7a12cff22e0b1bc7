namespace ClusterMonitor.Hosting.Links;

/// <summary>The transport's part of a configuration: <c>akka.remote.link</c>, as <see cref="AkkaConfig"/> writes it.</summary>
/// <param name="Host">Host of the own address; a seed listens on it.</param>
/// <param name="Port">Port of the own address; 0: any free one.</param>
/// <param name="PublicHost">The host for others, if it is another one; else empty.</param>
/// <param name="Listens">Whether peers may dial it: only seeds.</param>
/// <param name="HeartbeatEvery">A side that dialled sends at least one frame in this time.</param>
/// <param name="HandshakePatience">Time limit from the TCP connection to the hello.</param>
public sealed record LinkSettings(
    string Host,
    int Port,
    string PublicHost,
    bool Listens,
    CertificateFiles Certificate,
    int LargestFrame,
    TimeSpan HeartbeatEvery,
    TimeSpan HandshakePatience)
{
    public const string Section = "akka.remote.link";

    internal static readonly TimeSpan UsualHandshakePatience = TimeSpan.FromSeconds(5);

    public static LinkSettings Read(Config config) =>
        new LinkSettings(
            config.GetString("hostname"),
            config.GetInt("port"),
            config.GetString("public-hostname", ""),
            config.GetBoolean("listen"),
            new CertificateFiles(config.GetString("certificate"), config.GetString("authority")),
            config.GetInt("maximum-frame-size"),
            config.GetTimeSpan("heartbeat-interval"),
            config.GetTimeSpan("handshake-timeout", UsualHandshakePatience));
}
