using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Links;
using Google.Protobuf;

namespace ClusterMonitor.Hosting;

/// <param name="NodeId">An agent's node id; empty for other programs.</param>
public sealed record EnrollmentOptions(HostPort Seed, JoinToken Token, string Name, string NodeId, string Role)
{
    public LinkSecurity Security { get; init; } = LinkSecurity.OfThisSystem;
}

/// <param name="Certificate">Without its key.</param>
/// <param name="Key">Made on this machine.</param>
/// <param name="Role">The role that the token gives.</param>
public sealed record Enrolled(X509Certificate2 Certificate, LocalPrivateKey Key, X509Certificate2 Authority, string Role) : IDisposable
{
    public void Dispose()
    {
        Certificate.Dispose();
        Key.Dispose();
        Authority.Dispose();
    }
}

/// <summary>
/// A newcomer's side of an enrolment: dials the seed's port without a certificate, checks the seed by the fingerprint in the token before
/// it shows the token's secret, and gets a certificate for a key that never leaves this machine.
/// </summary>
public static class SeedEnrolment
{
    /// <summary>
    /// A clock that is further off is set before anything else: certificates would not be valid, and samples would land in another day.
    /// </summary>
    public static readonly TimeSpan LargestSkew = TimeSpan.FromHours(6);

    private const int LargestAnswer = 16 * 1024;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <exception cref="UserError">It was refused; one line has the reason and the remedy.</exception>
    public static async Task<Enrolled> RunAsync(EnrollmentOptions wish, TimeProvider time, CancellationToken stop)
    {
        var began = time.GetTimestamp();
        try
        {
            return await TryAsync(wish, time, stop).ConfigureAwait(false);
        }
        catch (UserError e) when (e.InnerException is IOException or AuthenticationException
            && time.GetElapsedTime(began) >= LinkSettings.UsualHandshakePatience)
        {
            // The seed has given up: on a busy machine the first handshake waits for its code to be compiled.
            return await TryAsync(wish, time, stop).ConfigureAwait(false);
        }
    }

    private static async Task<Enrolled> TryAsync(EnrollmentOptions wish, TimeProvider time, CancellationToken stop)
    {
        using var late = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        try
        {
            return await TalkAsync(wish, time, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (!stop.IsCancellationRequested)
        {
            throw Failed(wish, $"no answer in {Patience.TotalSeconds:0} s; is a firewall in between?", e);
        }
        catch (SocketException e)
        {
            throw Failed(
                wish,
                $"{e.Message.ToLowerInvariant()}; is a seed running there, and does it listen on that address (Seed --host ADDR)?",
                e);
        }
        catch (Exception e) when (e is AuthenticationException or EndOfStreamException or IOException or InvalidProtocolBufferException
            or CryptographicException)
        {
            throw Failed(wish, "what answers there does not speak as a seed of ClusterMonitor does (TLS 1.3); check host and port", e);
        }
        catch (InvalidDataException e)
        {
            throw Failed(wish, e.Message, e);
        }
    }

    private static async Task<Enrolled> TalkAsync(EnrollmentOptions wish, TimeProvider time, CancellationToken stop)
    {
        using var socket = new TcpClient { NoDelay = true };
        await socket.ConnectAsync(wish.Seed.Host, wish.Seed.Port, stop).ConfigureAwait(false);
        byte[] shown = [];
        await using var tls = await wish.Security.Client(null, []).ConnectAsync(
            socket.GetStream(),
            wish.Seed.Host,
            null,
            (_, certificate, _, _) =>
            {
                // Judged below, once the seed has shown the authority that the token names; nothing secret is sent before.
                shown = certificate?.GetRawCertData() ?? [];
                return shown.Length > 0;
            },
            stop).ConfigureAwait(false);
        using var reader = new FrameReader(tls, LargestAnswer);
        var greeting = EnrolmentGreeting.Parser.ParseFrom((await AnswerAsync(reader, stop).ConfigureAwait(false)).Span);
        var authority = CheckSeed(wish, greeting, shown);
        var key = wish.Security.NewKey();
        try
        {
            var request = RequestOf(wish, key, greeting, time.GetUtcNow());
            await tls.WriteAsync(LinkFrame.Of(FrameKind.Enrolment, request.ToByteArray()), stop).ConfigureAwait(false);
            var answer = EnrolmentAnswer.Parser.ParseFrom((await AnswerAsync(reader, stop).ConfigureAwait(false)).Span);
            if (answer.Refusal.Length > 0)
            {
                throw new InvalidDataException($"the seed refuses: {ControlCharEscaper.Escape(answer.Refusal)}");
            }

            var certificate = X509CertificateLoader.LoadCertificate(answer.Certificate.Span);
            return wish.Security.IsIssuedBy(certificate, authority)
                ? new Enrolled(certificate, key, authority, answer.Role)
                : throw new InvalidDataException("the certificate that came is not of this cluster's authority");
        }
        catch
        {
            key.Dispose();
            authority.Dispose();
            throw;
        }
    }

    private static EnrolmentRequest RequestOf(EnrollmentOptions wish, LocalPrivateKey key, EnrolmentGreeting greeting, DateTimeOffset now)
    {
        var isSkewed = (now - DateTimeOffset.FromUnixTimeMilliseconds(greeting.ClockMs)).Duration() > LargestSkew;
        return new EnrolmentRequest
        {
            // The seed will refuse a clock that is this far off and log it; the token is not spent.
            Secret = isSkewed ? ByteString.Empty : ByteString.CopyFrom(wish.Token.Secret),
            Name = wish.Name,
            NodeId = wish.NodeId,
            Role = wish.Role,
            CertificateRequest = ByteString.CopyFrom(key.Request(wish.Name)),
            ClockMs = now.ToUnixTimeMilliseconds(),
            Version = ProgramContext.Version,
        };
    }

    private static async Task<ReadOnlyMemory<byte>> AnswerAsync(FrameReader reader, CancellationToken stop)
    {
        const string NoSeed = "what answers there is no seed of ClusterMonitor, or one of another version";
        LinkFrame frame;
        try
        {
            frame = await reader.NextAsync(stop).ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException(NoSeed, e);
        }

        return frame.Kind switch
        {
            FrameKind.Enrolment => frame.Body,
            FrameKind.Goodbye => throw new InvalidDataException($"the seed refuses: {LinkFrame.Texts(frame.Body[1..], 1)[0]}"),
            _ => throw new InvalidDataException(NoSeed),
        };
    }

    /// <summary>
    /// The authority is the token's, and the peer's certificate is the authority's, for a seed: TLS has shown that the peer has its key.
    /// </summary>
    private static X509Certificate2 CheckSeed(EnrollmentOptions wish, EnrolmentGreeting greeting, byte[] shown)
    {
        if (greeting.Version != 1)
        {
            throw new InvalidDataException(
                $"the seed speaks version {greeting.Version} of joining, and this program 1; upgrade the older one");
        }

        var fingerprint = SHA256.HashData(greeting.Authority.Span);
        if (!wish.Token.Fingerprint.SequenceEqual(fingerprint))
        {
            throw new InvalidDataException(string.Create(
                CultureInfo.InvariantCulture,
                $"what answers there is not the seed that made the token (its authority is {Short(fingerprint)}, the token's "
                    + $"{Short(wish.Token.Fingerprint)}); another cluster, or somebody in between: the token was not sent. Check "
                    + $"HOST:PORT, and make a token on that very seed"));
        }

        var authority = X509CertificateLoader.LoadCertificate(greeting.Authority.Span);
        using var leaf = X509CertificateLoader.LoadCertificate(shown);
        if (wish.Security.IsIssuedBy(leaf, authority) && CertificateNames.Role(leaf) == AkkaConfig.SeedRole)
        {
            return authority;
        }

        authority.Dispose();
        throw new InvalidDataException(
            "what answers there shows the seed's authority but not a seed's certificate; somebody is in between: the token was not sent");
    }

    private static string Short(ReadOnlySpan<byte> fingerprint) => Convert.ToHexStringLower(fingerprint[..8]);

    private static UserError Failed(EnrollmentOptions wish, string why, Exception cause) =>
        new($"can't join by seed {wish.Seed}: {why}", cause);
}
