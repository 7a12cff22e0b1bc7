using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links;
using Google.Protobuf;

namespace ClusterMonitor.Hosting.Enrollment;

/// <param name="NodeId">The node ID of an agent, or an empty string for other programs.</param>
public sealed record EnrollmentOptions(HostPort Seed, JoinToken Token, string Name, string NodeId, string Role)
{
    public LinkCryptoProvider CryptoProvider { get; init; } = LinkCryptoProvider.Default;

    /// <summary>Gets a value indicating whether the caller adopts the node ID in the issued certificate.</summary>
    public bool AcceptsNodeId { get; init; }

    /// <summary>Gets the certificate that the caller already has for this cluster, if any.</summary>
    public X509Certificate2? PreviousCertificate { get; init; }
}

/// <summary>The inner exception of the error that is thrown when a seed rejects an enrollment request.</summary>
public sealed class EnrollmentRejectedException(EnrollmentResponse response)
    : Exception($"the seed rejected the request: {ControlCharEscaper.Escape(response.Refusal)}")
{
    public EnrollmentResponse Response => response;
}

/// <param name="Certificate">The issued certificate, without the private key.</param>
/// <param name="Key">The locally generated private key.</param>
/// <param name="Role">The role granted by the join token.</param>
public sealed record EnrollmentCredentials(X509Certificate2 Certificate, LocalPrivateKey Key, X509Certificate2 CaCertificate, string Role)
    : IDisposable
{
    public bool IsFleetToken { get; init; }

    /// <summary>Gets a value indicating whether this host takes over an existing node from another host.</summary>
    public bool IsReplacement { get; init; }

    public void Dispose()
    {
        Certificate.Dispose();
        Key.Dispose();
        CaCertificate.Dispose();
    }
}

/// <summary>
/// The client side of enrollment. Connects to a seed without a client certificate and verifies the seed against the token's fingerprint
/// before sending the token's secret. The private key never leaves this host.
/// </summary>
public static class EnrollmentClient
{
    /// <summary>
    /// The maximum clock difference from the seed. With a larger skew, certificates would be invalid and samples would be recorded under
    /// the wrong day.
    /// </summary>
    public static readonly TimeSpan MaxClockSkew = TimeSpan.FromHours(6);

    private const int MaxResponseSize = 16 * 1024;

    /// <summary>The timeout for each step before the seed is verified: the connection, the TLS handshake and the greeting.</summary>
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The timeout for the response of a verified seed. It is long because the seed may already have consumed the token.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(60);

    /// <exception cref="UserError">Enrollment failed or was rejected.</exception>
    public static async Task<EnrollmentCredentials> RunAsync(
        EnrollmentOptions options, TimeProvider time, CancellationToken cancellationToken)
    {
        var startTimestamp = time.GetTimestamp();
        try
        {
            return await EnrollWithTimeoutAsync(options, time, cancellationToken).ConfigureAwait(false);
        }
        catch (UserError e) when (e.InnerException is IOException or AuthenticationException
            && time.GetElapsedTime(startTimestamp) >= LinkSettings.DefaultHandshakeTimeout)
        {
            // Retry once. On a busy host, JIT compilation can delay the first handshake past the seed's timeout.
            return await EnrollWithTimeoutAsync(options, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<EnrollmentCredentials> EnrollWithTimeoutAsync(
        EnrollmentOptions options, TimeProvider time, CancellationToken cancellationToken)
    {
        using var timeoutSource = new CancellationTokenSource(StepTimeout, time);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(timeoutSource.Token, cancellationToken);
        var startTimestamp = time.GetTimestamp();
        var currentTimeout = StepTimeout;
        try
        {
            return await EnrollAsync(options, time, RestartTimeout, linkedSource.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested && currentTimeout == ResponseTimeout)
        {
            throw CreateError(options, $"the seed did not respond within {ResponseTimeout.TotalSeconds:0}s; check the seed log", e);
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            var remedy = options.Seed.IsTunnel
                ? "check the URL, or set HTTPS_PROXY if this host needs a proxy"
                : $"check that no firewall blocks the port, or use https://{options.Seed} if it belongs to a reverse proxy";
            throw CreateError(options, $"timed out after {StepTimeout.TotalSeconds:0}s; {remedy}", e);
        }
        catch (SocketException e)
        {
            throw CreateError(
                options,
                $"{e.Message.ToLowerInvariant()}; check that the seed is running and listening on that address "
                    + "(`clustermonitor seed run --host ADDR`)",
                e);
        }
        catch (Exception e) when (e is AuthenticationException or EndOfStreamException or IOException or InvalidProtocolBufferException
            or CryptographicException)
        {
            var remedy = time.GetElapsedTime(startTimestamp) >= LinkSettings.DefaultHandshakeTimeout
                ? "the handshake may have timed out, so retry when this host and the seed are under less load"
                : "check the host and port";
            throw CreateError(options, $"the server did not respond with the ClusterMonitor protocol over TLS 1.3; {remedy}", e);
        }
        catch (Exception e) when (e is InvalidDataException or EnrollmentRejectedException)
        {
            throw CreateError(options, e.Message, e);
        }

        void RestartTimeout(TimeSpan timeout)
        {
            currentTimeout = timeout;
            timeoutSource.CancelAfter(timeout);
        }
    }

    private static async Task<EnrollmentCredentials> EnrollAsync(
        EnrollmentOptions options, TimeProvider time, Action<TimeSpan> restartTimeout, CancellationToken cancellationToken)
    {
        using var connection = await ILinkConnection.OpenAsync(options.Seed, cancellationToken).ConfigureAwait(false);
        restartTimeout(StepTimeout);
        byte[] seedCertificateData = [];
        await using var tls = await options.CryptoProvider.CreateEndpoint(null, []).ConnectAsync(
            connection.Stream,
            options.Seed.Host,
            null,
            (_, certificate, _, _) =>
            {
                // The certificate is verified below, after the seed sends its CA certificate. No secret is sent before then.
                seedCertificateData = certificate?.GetRawCertData() ?? [];
                return seedCertificateData.Length > 0;
            },
            cancellationToken).ConfigureAwait(false);
        restartTimeout(StepTimeout);
        using var reader = new FrameReader(tls, MaxResponseSize);
        var greeting = EnrollmentGreeting.Parser.ParseFrom((await ReadResponseAsync(reader, cancellationToken).ConfigureAwait(false)).Span);
        var caCertificate = VerifySeed(options, greeting, seedCertificateData);
        restartTimeout(ResponseTimeout);
        var key = options.CryptoProvider.CreateKey();
        try
        {
            var request = CreateRequest(options, key, greeting, time.GetUtcNow());
            await tls.WriteAsync(LinkFrame.Create(FrameKind.Enrollment, request.ToByteArray()), cancellationToken).ConfigureAwait(false);
            var response = EnrollmentResponse.Parser.ParseFrom(
                (await ReadResponseAsync(reader, cancellationToken).ConfigureAwait(false)).Span);
            if (response.Refusal.Length > 0)
            {
                throw new EnrollmentRejectedException(response);
            }

            var certificate = X509CertificateLoader.LoadCertificate(response.Certificate.Span);
            return options.CryptoProvider.IsIssuedBy(certificate, caCertificate)
                ? new EnrollmentCredentials(certificate, key, caCertificate, response.Role)
                {
                    IsFleetToken = response.Fleet,
                    IsReplacement = response.Replaced,
                }
                : throw new InvalidDataException("the issued certificate is not signed by the cluster CA");
        }
        catch
        {
            key.Dispose();
            caCertificate.Dispose();
            throw;
        }
    }

    private static EnrollmentRequest CreateRequest(
        EnrollmentOptions options, LocalPrivateKey key, EnrollmentGreeting greeting, DateTimeOffset now)
    {
        var isSkewed = (now - DateTimeOffset.FromUnixTimeMilliseconds(greeting.ClockMs)).Duration() > MaxClockSkew;
        return new EnrollmentRequest
        {
            // The seed rejects and logs a request with excessive clock skew. Omit the secret so that the token is not consumed.
            Secret = isSkewed ? ByteString.Empty : ByteString.CopyFrom(options.Token.Secret),
            Name = options.Name,
            NodeId = options.NodeId,
            Role = options.Role,
            CertificateRequest = ByteString.CopyFrom(key.CreateSigningRequest(options.Name)),
            ClockMs = now.ToUnixTimeMilliseconds(),
            Version = ProgramContext.Version,
            AcceptsNodeId = options.AcceptsNodeId,
            PreviousSerial = options.PreviousCertificate?.SerialNumber ?? "",
            PreviousExpiresMs = options.PreviousCertificate is { } previous
                ? new DateTimeOffset(previous.NotAfter).ToUnixTimeMilliseconds()
                : 0,
        };
    }

    private static async Task<ReadOnlyMemory<byte>> ReadResponseAsync(FrameReader reader, CancellationToken cancellationToken)
    {
        const string NotASeedMessage = "the server is not a ClusterMonitor seed, or runs an incompatible version";
        LinkFrame frame;
        try
        {
            frame = await reader.ReadFrameAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException(NotASeedMessage, e);
        }

        return frame.Kind switch
        {
            FrameKind.Enrollment => frame.Body,
            FrameKind.Goodbye =>
                throw new InvalidDataException($"the seed rejected the connection: {LinkFrame.ReadStrings(frame.Body[1..], 1)[0]}"),
            _ => throw new InvalidDataException(NotASeedMessage),
        };
    }

    /// <summary>
    /// Verifies that the CA matches the token and that it issued the peer's certificate for the seed role. The TLS handshake has already
    /// proved that the peer holds the private key.
    /// </summary>
    private static X509Certificate2 VerifySeed(EnrollmentOptions options, EnrollmentGreeting greeting, byte[] seedCertificateData)
    {
        if (greeting.Version != 1)
        {
            throw new InvalidDataException(
                $"unsupported enrollment protocol version {greeting.Version} (expected 1); upgrade the seed or this program, "
                    + $"whichever is older");
        }

        var fingerprint = SHA256.HashData(greeting.Authority.Span);
        if (!options.Token.Fingerprint.SequenceEqual(fingerprint))
        {
            throw new InvalidDataException(string.Create(
                CultureInfo.InvariantCulture,
                $"CA fingerprint mismatch (server {FormatFingerprint(fingerprint)}, token "
                    + $"{FormatFingerprint(options.Token.Fingerprint)}): wrong cluster or possible man-in-the-middle attack; "
                    + $"the token was not sent; check "
                    + $"the seed address and that the token was created on that seed"));
        }

        using var caCertificate = X509CertificateLoader.LoadCertificate(greeting.Authority.Span);
        using var leaf = X509CertificateLoader.LoadCertificate(seedCertificateData);
        if (options.CryptoProvider.IsIssuedBy(leaf, caCertificate) && CertificateNames.GetRole(leaf) == AkkaConfig.SeedRole)
        {
            // The peer is authenticated at this point, so the current CA certificate that it sent can be trusted.
            return greeting.CurrentAuthority.IsEmpty
                ? throw new InvalidDataException($"the seed is older than {MinimumVersion.Seed.Version}; upgrade the seed first")
                : X509CertificateLoader.LoadCertificate(greeting.CurrentAuthority.Span);
        }

        throw new InvalidDataException(
            "the server presented the cluster CA without a valid seed certificate: possible man-in-the-middle attack; "
                + "the token was not sent");
    }

    private static string FormatFingerprint(ReadOnlySpan<byte> fingerprint) => Convert.ToHexStringLower(fingerprint[..8]);

    private static UserError CreateError(EnrollmentOptions options, string reason, Exception cause) =>
        new($"failed to join via seed {options.Seed}: {reason}", cause);
}
