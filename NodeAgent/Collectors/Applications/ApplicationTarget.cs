using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>An application to monitor, either from the config or from discovery.</summary>
/// <param name="Addresses">
/// The single configured address, or the reachable listeners of a discovered process: TCP ports in ascending order, then Unix sockets.
/// </param>
internal sealed record ApplicationTarget(string Name, ApplicationType Type, ImmutableArray<ApplicationAddress> Addresses)
{
    /// <summary>How often a reader with a persistent connection verifies that the server also accepts a new one.</summary>
    public static readonly TimeSpan NewConnectionInterval = TimeSpan.FromSeconds(15);

    /// <summary>Gets the discovered process, or null if the application is configured. Discovered targets have no credentials.</summary>
    public DiscoveredProcess? Process { get; init; }

    /// <summary>Gets whether the discovered application responded before its process restarted or its addresses changed.</summary>
    public bool HasResponded { get; init; }

    /// <summary>Gets the assignment from a seed, or null if the application is discovered or configured locally.</summary>
    public TargetAssignment? Assignment { get; init; }

    public string? User { get; init; }

    public Secret? Password { get; init; }

    /// <summary>Gets the bearer token for HTTP requests.</summary>
    public Secret? Token { get; init; }

    /// <summary>Gets the TLS settings, or null if TLS is not enabled.</summary>
    public ApplicationTls? Tls { get; init; }

    public TimeSpan Interval { get; init; } = Type.Interval;

    public TimeSpan Timeout { get; init; } = Type.Timeout;

    /// <summary>Gets the configured series limit, or null to use the default.</summary>
    public int? MaxSeries { get; init; }

    /// <summary>Gets the series limit from a pod's annotation. A pod still shares the node's limit, so it cannot displace others.</summary>
    public int? MaxSharedSeries { get; init; }

    /// <summary>Gets the result of <see cref="ApplicationType.ReadOptions"/>, or null for a discovered application.</summary>
    public object? Options { get; init; }

    /// <summary>Gets whether the process listens on several TCP ports, none of which is the default port.</summary>
    public bool HasAmbiguousPort =>
        Addresses.Where(a => a.SocketPath is null).Select(a => a.ListenPort).Distinct().ToList() is { Count: > 1 } ports
            && !ports.Exists(port => port == Type.DefaultPort);

    /// <summary>Gets the path that setup snippets suggest for the password.</summary>
    public string PasswordFile => $"/etc/clustermonitor/{string.Concat(Name.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-'))}-password";

    /// <summary>Formats a setup snippet for agent.conf that configures this application explicitly.</summary>
    /// <param name="settings">Additional lines, such as <c>user = monitor</c>.</param>
    public string FormatConfig(string address, params IEnumerable<string> settings)
    {
        var direct = Addresses.FirstOrDefault(a => a.IsContainerAddress && address.Split('/').Contains($"{a}"));
        if (direct?.Published is { } published)
        {
            address = address.Replace($"{direct}", $"{published}", StringComparison.Ordinal);
        }
        else if (direct is not null)
        {
            settings = settings.Prepend("# This address can change. Assign a static IP address or publish the port.");
        }

        return $"monitor.agent.applications.{Hocon.HoconPath.Render([Name])} {{\n"
            + string.Concat(settings.Prepend($"{Type.Name} = \"{address}\"").Select(line => $"  {line}\n"))
            + "}";
    }
}

/// <summary>The main process of a discovered application.</summary>
/// <param name="Program">The program name without its directory.</param>
/// <param name="StartTicks">The start time in clock ticks since boot, which distinguishes processes that reuse a PID.</param>
internal sealed record DiscoveredProcess(int Pid, string Program, long StartTicks, ImmutableArray<string> CommandLine)
{
    /// <summary>Gets the container name, or null if the process runs on the host.</summary>
    public string? Container { get; init; }

    /// <summary>Gets the pod if the application was found by its annotations, in which case the PID and program are unknown.</summary>
    public Discovery.DiscoveredPod? Pod { get; init; }

    /// <summary>Gets the <c>prometheus.io/*</c> labels of the container, or the annotations of the pod.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Gets the address resolution error, or null if the process has an address or is not listening.</summary>
    public string? AddressError { get; init; }

    /// <summary>Gets the inodes of the listening sockets in ascending order, including sockets that the agent cannot reach.</summary>
    public ImmutableArray<long> SocketInodes { get; init; } = [];
}

/// <param name="CaFile">A PEM file with the trusted CAs, or null to use the system's trusted roots.</param>
/// <param name="SkipVerify">True to accept any server certificate.</param>
internal sealed record ApplicationTls(string? CaFile = null, bool SkipVerify = false)
{
    /// <summary>Gets a PEM file with the client certificate, or null if none is used.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>Gets a PEM file with the private key, or null if <see cref="CertificateFile"/> contains the key.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Creates the options for one handshake. The files are read on each call so that they can be rotated.</summary>
    /// <exception cref="ApplicationStatusException">A file is unreadable or invalid.</exception>
    public SslClientAuthenticationOptions CreateOptions(string host, ApplicationContext context)
    {
        try
        {
            var roots = CaFile is null ? context.TrustedRoots : LoadRoots(CaFile);
            return new SslClientAuthenticationOptions
            {
                TargetHost = host,
                CertificateChainPolicy = roots.GetChainPolicy(),
                ClientCertificates = CertificateFile is null ? null : [LoadClientCertificate(CertificateFile)],
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                    SkipVerify || VerifyCertificate(host, roots, certificate, chain, errors),
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ApplicationStatusException(
                ApplicationStatus.Unreachable($"cannot load the TLS certificate or key: {e.Message}", ApplicationError.Tls));
        }
    }

    private static TrustedRootStore LoadRoots(string path)
    {
        var lines = PathProbe.FileExists(path) ? File.ReadLines(path) : throw new FileNotFoundException($"{path} does not exist");
        return lines.Any(line => line.Contains("-----BEGIN CERTIFICATE-----", StringComparison.Ordinal))
            ? new TrustedRootStore(path)
            : throw new IOException($"{path} contains no PEM certificate");
    }

    // Throw a specific error. Returning false produces a generic message about the validation callback.
    private static bool VerifyCertificate(
        string host, TrustedRootStore roots, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is not X509Certificate2 leaf || chain is null
            || (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) && !roots.VerifyWithAllRoots(chain, leaf)))
        {
            throw new AuthenticationException(
                "the server certificate has expired or is not trusted; set tls-ca to the issuing CA certificate");
        }

        return errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            ? throw new AuthenticationException($"the server certificate is not valid for {host}")
            : true;
    }

    // Windows cannot use the ephemeral key of a PEM file for TLS.
    private X509Certificate2 LoadClientCertificate(string path)
    {
        using var certificate = X509Certificate2.CreateFromPemFile(path, KeyFile);
        return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
    }
}
