using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Nodes;

namespace ClusterMonitor.Seed.Trust.Enrolment;

/// <summary>
/// Issues certificates: to newcomers for a token, to peers for the one they have. It has no sockets; whatever a stranger sends,
/// the answer is a certificate or one line with the reason for the refusal.
/// </summary>
/// <param name="refused">Called for each refused one: name, address, reason.</param>
internal sealed class EnrollmentHandler(
    CertificateAuthority authority,
    EnrolmentStore store,
    TimeProvider time,
    Action<string> note,
    Action<string, string, string> refused) : ICertificateIssuer
{
    private readonly AttemptLimiter _attempts = new(time);

    public byte[] Greeting => Greet(authority.Certificate, time);

    public static byte[] Greet(X509Certificate2 authority, TimeProvider time) => new EnrolmentGreeting
    {
        Version = 1,
        Authority = ByteString.CopyFrom(authority.RawData),
        ClockMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
    }.ToByteArray();

    public async Task<byte[]> AnswerAsync(ReadOnlyMemory<byte> request, IPAddress from)
    {
        var answer = await DecideAsync(request, from).ConfigureAwait(false);
        return answer.ToByteArray();
    }

    public async Task<CertificateIssued> RenewAsync(PeerIdentity peer, CertificateWanted wanted)
    {
        bool IsRevoked(EnrollmentRegistry book) => book.IsRevoked(peer.Serial) || (wanted.Serial.Length > 0 && book.IsRevoked(wanted.Serial));

        var revoked = new CertificateIssued { Refusal = "the certificate was revoked" };
        if (IsRevoked(store.Read()))
        {
            return revoked;
        }

        try
        {
            // Another seed asks for its machine's programs, and for the peers that asked it.
            var (name, role, nodeId) = peer.Role == PeerRoles.Seed && wanted.Role.Length > 0
                ? (wanted.Name, wanted.Role, wanted.NodeId)
                : (peer.Name, peer.Role, peer.NodeId);
            using var certificate = authority.Issue(
                wanted.CertificateRequest.ToByteArray(), name, role, CertificateAuthority.LeafLifetime, nodeId);
            var entry = Entry(certificate, role, nodeId, peer.Role == PeerRoles.Seed ? "seed " + peer.Name : "renewal");
            if (!await store.UpdateAsync(book => IsRevoked(book) ? (book, false) : (book.Record(entry), true)).ConfigureAwait(false))
            {
                // In this very moment: what was not written down was not given.
                return revoked;
            }

            note(
                $"gave {name} ({role}) a new certificate, asked by {peer.Name} ({peer.Who}), valid until "
                    + $"{certificate.NotAfter.ToUniversalTime():u}");
            return new CertificateIssued
            {
                Certificate = ByteString.CopyFrom(certificate.RawData),
                Authority = ByteString.CopyFrom(authority.Certificate.RawData),
            };
        }
        catch (Exception e) when (e is CryptographicException or UserError)
        {
            return new CertificateIssued { Refusal = e.Message };
        }
    }

    private async Task<EnrolmentAnswer> DecideAsync(ReadOnlyMemory<byte> bytes, IPAddress from)
    {
        if (!_attempts.MayTry(from))
        {
            return Refuse("", from, "too many refused attempts from this address; wait a minute");
        }

        EnrolmentRequest request;
        try
        {
            request = EnrolmentRequest.Parser.ParseFrom(bytes.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            return Refuse("", from, "the request can't be read: is the program of another version?");
        }

        // A name goes to logs and events only once it is one.
        var name = NodeName.IsValid(request.Name) ? request.Name : "";
        if (Problem(request) is { } problem)
        {
            return Refuse(name, from, problem);
        }

        try
        {
            var (redeemed, issued) = await RedeemAsync(request).ConfigureAwait(false);
            if (issued is null)
            {
                return Refuse(name, from, redeemed.Text!);
            }

            using var certificate = issued;
            var token = redeemed.Token!;
            note(
                $"{name} at {from} joined as {token.Role} with token {token.Id}, certificate {certificate.SerialNumber} until "
                    + $"{certificate.NotAfter.ToUniversalTime():u}");
            return new EnrolmentAnswer { Certificate = ByteString.CopyFrom(certificate.RawData), Role = token.Role };
        }
        catch (UserError e)
        {
            // The seed's own trouble; its operator reads the details.
            note($"{name} at {from} could not join: {e.Message}");
            return new EnrolmentAnswer { Refusal = "the seed can't record who joins; the reason is in its log" };
        }
    }

    /// <summary>Checks the request itself, before any token. Null: it is valid.</summary>
    private string? Problem(EnrolmentRequest request)
    {
        var now = time.GetUtcNow();
        var theirs = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(request.ClockMs, 0, 4_000_000_000_000));
        if ((now - theirs).Duration() > SeedEnrolment.LargestSkew)
        {
            return $"the newcomer's clock shows {theirs.UtcDateTime:yyyy-MM-dd HH:mm} UTC "
                + $"and the seed's {now.UtcDateTime:yyyy-MM-dd HH:mm} UTC; "
                + "set the one that is wrong and join again, the token is not spent";
        }

        if (request.Role == PeerRoles.Agent && !HelloValidator.IsNodeId(request.NodeId))
        {
            return "the request names no valid node id: remove the file node-id from the agent's folder";
        }

        return IsSigned(request.CertificateRequest.ToByteArray())
            ? null
            : "the certificate request is malformed or not signed by its own key (ECDSA, P-256)";
    }

    private static bool IsSigned(byte[] certificateRequest)
    {
        try
        {
            using var key = CertificateRequest.LoadSigningRequest(certificateRequest, HashAlgorithmName.SHA256).PublicKey
                .GetECDsaPublicKey();
            return key is { KeySize: 256 };
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    private async Task<(Redemption Result, X509Certificate2? Issued)> RedeemAsync(EnrolmentRequest request)
    {
        var hash = SHA256.HashData(request.Secret.Span);
        var now = time.GetUtcNow();
        var nodeId = NodeIdOf(request);

        // A guess must not cost a write, nor the lock.
        var (_, expected) = store.Read().Redeem(hash, request.Name, now, nodeId);
        if (expected.Text is not null)
        {
            return (expected, null);
        }

        if (!Fits(expected.Token!.Role, request.Role))
        {
            var text =
                $"token {expected.Token.Id} is for the role {expected.Token.Role}; paste the line that Seed token create printed for it";
            return (expected with { Refusal = Refusal.BadName, Text = text }, null);
        }

        // Spent and issued in one write: whoever asks at the same time for the same name comes after, and a crash loses no use.
        return await store.UpdateAsync(book =>
        {
            var (after, result) = book.Redeem(hash, request.Name, now, nodeId);
            if (result.Text is not null)
            {
                return (book, (result, (X509Certificate2?)null));
            }

            var certificate = authority.Issue(
                request.CertificateRequest.ToByteArray(), request.Name, result.Token!.Role, CertificateAuthority.LeafLifetime, nodeId);
            return (after.Record(Entry(certificate, result.Token.Role, nodeId, result.Token.Id)), (result, certificate));
        }).ConfigureAwait(false);
    }

    private static bool Fits(string tokens, string wanted) =>
        tokens == wanted || (tokens == PeerRoles.Operator && wanted == PeerRoles.Dashboard);

    private static string NodeIdOf(EnrolmentRequest request) => request.Role == PeerRoles.Agent ? request.NodeId : "";

    private CertificateEntry Entry(X509Certificate2 certificate, string role, string nodeId, string by) => new(
        certificate.SerialNumber,
        CertificateNames.Name(certificate)!,
        role,
        by,
        time.GetUtcNow(),
        certificate.NotAfter.ToUniversalTime(),
        null,
        nodeId);

    private EnrolmentAnswer Refuse(string name, IPAddress from, string why)
    {
        _attempts.Failed(from);
        refused(name, $"newcomer at {from}", why);
        return new EnrolmentAnswer { Refusal = why };
    }
}
