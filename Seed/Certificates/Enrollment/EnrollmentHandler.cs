using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Seed.Fleet.Nodes;

namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>
/// Issues certificates to joining peers in exchange for a token, and renews the certificates of existing peers. This type is independent of
/// the transport. Every request, including a malformed one, results in a certificate or a single-line rejection reason.
/// </summary>
/// <param name="onRejected">Called with the peer name, peer description and reason for each rejected request.</param>
internal sealed class EnrollmentHandler(
    CertificateAuthority authority,
    EnrollmentStore store,
    NodeLookup nodes,
    EnrollmentAuditor auditor,
    JoinRejectionTracker rejections,
    ClockMonitor time,
    Func<bool> hasJoinedPeers,
    Action<string> log,
    Action<string, string, string> onRejected) : ICertificateIssuer
{
    private readonly AttemptLimiter _attemptLimiter = new(time);
    private readonly long _startTimestamp = time.GetTimestamp();

    /// <summary>Gets the name of the seed's own node, which is taken although it has no certificate. Empty if there is none.</summary>
    public string LocalNodeName { get; init; } = "";

    /// <summary>Gets a function that returns why a valid token cannot be used yet, or null if it can.</summary>
    public Func<string, string?> GetTokenRefusal { get; init; } = _ => null;

    // Clients abort on clock skew. Send the system time until a host has joined, so that the first host can confirm a clock correction.
    public byte[] Greeting => CreateGreeting(authority.Certificate, hasJoinedPeers() ? time : time.SystemClock);

    public static byte[] CreateGreeting(X509Certificate2 authority, TimeProvider time) => new EnrollmentGreeting
    {
        Version = 1,
        Authority = ByteString.CopyFrom(CaIdentity.GetOriginal(authority)),
        CurrentAuthority = ByteString.CopyFrom(authority.RawData),
        ClockMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
    }.ToByteArray();

    public async Task<byte[]> HandleRequestAsync(ReadOnlyMemory<byte> request, IPAddress remoteAddress)
    {
        var response = await ProcessRequestAsync(request, remoteAddress).ConfigureAwait(false);
        return response.ToByteArray();
    }

    public async Task<CertificateIssued> RenewAsync(PeerIdentity peer, CertificateRenewalRequest request)
    {
        bool IsRevoked(EnrollmentRegistry registry) =>
            registry.IsRevoked(peer.Serial) || (request.Serial.Length > 0 && registry.IsRevoked(request.Serial));

        var revokedResponse = new CertificateIssued { Refusal = "the certificate has been revoked" };
        if (IsRevoked(store.Read()))
        {
            return revokedResponse;
        }

        var now = time.GetUtcNow();
        var previous = peer.Role == PeerRoles.Seed
            ? store.Read().Certificates.GetValueOrDefault(request.Serial)
            : store.Read().FindOrRecover(peer, now);
        try
        {
            // A seed can request certificates on behalf of its local programs and of the peers connected to it.
            var (name, role, nodeId) = peer.Role == PeerRoles.Seed && request.Role.Length > 0
                ? (request.Name, request.Role, request.NodeId)
                : (peer.Name, peer.Role, peer.NodeId);
            var renewed = role == PeerRoles.Seed && name == peer.Name ? store.Read().FindOrRecover(peer, now) : previous;
            var claims = new CertificateClaims(renewed?.GetFirstSerial() ?? request.Serial, renewed?.Fleet);
            using var certificate = authority.Issue(
                request.CertificateRequest.ToByteArray(), name, role, CertificateAuthority.LeafLifetime, nodeId, claims);
            var source = peer.Role == PeerRoles.Seed ? "seed " + peer.Name : "renewal";
            var entry = CreateEntry(certificate, source);
            if (!await store.UpdateAsync(registry => IsRevoked(registry) ? (registry, false) : (registry.Merge([entry]), true))
                .ConfigureAwait(false))
            {
                // The certificate was revoked concurrently. Discard the new certificate, which has not been recorded.
                return revokedResponse;
            }

            log(
                $"Issued a new certificate for {name} ({role}), requested by {peer.Name} ({peer.Description}), valid until "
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

    private async Task<EnrollmentResponse> ProcessRequestAsync(ReadOnlyMemory<byte> bytes, IPAddress remoteAddress)
    {
        EnrollmentRequest request;
        try
        {
            request = EnrollmentRequest.Parser.ParseFrom(bytes.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            return Throttle(remoteAddress)
                ?? Reject("", remoteAddress, "cannot parse the request; check that the client and seed versions are compatible");
        }

        // The name is untrusted input, so it is written to logs and events only if it is valid.
        var name = NodeName.IsValid(request.Name) ? request.Name : "";
        try
        {
            var registry = store.Read();
            var isPreviousUnexpired = request.PreviousExpiresMs > time.GetUtcNow().ToUnixTimeMilliseconds();
            if (isPreviousUnexpired && !registry.IsRevoked(request.PreviousSerial))
            {
                return new EnrollmentResponse { Refusal = "this node has already joined", AlreadyJoined = true };
            }

            // Known tokens are never throttled, because hosts behind NAT share an address.
            var hash = SHA256.HashData(request.Secret.Span);
            if (registry.FindToken(hash) is null && Throttle(remoteAddress) is { } throttled)
            {
                return throttled;
            }

            // Until a host has joined, the seed's initial time has not been verified against another clock.
            if (registry.FindToken(hash) is { Revoked: null } && !registry.HasJoinedPeers)
            {
                time.ConfirmBackwardJump(request.ClockMs);
            }

            var response = ValidateRequest(request) is { } error
                ? new EnrollmentResponse { Refusal = error }
                : await RedeemAsync(registry, request, hash, remoteAddress).ConfigureAwait(false);
            rejections.Record(request, registry.FindToken(hash), response, remoteAddress);
            if (response.Transient)
            {
                onRejected(name, $"join request from {remoteAddress}", response.Refusal);
                return response;
            }

            return response.Refusal.Length > 0 ? Reject(name, remoteAddress, response.Refusal) : response;
        }
        catch (AskTimeoutException e)
        {
            log($"Peer {name} at {remoteAddress} cannot join yet: {e.Message}");
            return new EnrollmentResponse { Refusal = "the seed is starting or busy; try again in a few seconds", Transient = true };
        }
        catch (UserError e)
        {
            // This is a server-side failure. Log the details instead of returning them to the client.
            log($"Peer {name} at {remoteAddress} failed to join: {e.Message}");
            return new EnrollmentResponse { Refusal = "the seed failed to record the enrollment; see the seed log" };
        }
    }

    /// <summary>Validates the request without checking the token. Returns an error message, or null if the request is valid.</summary>
    private string? ValidateRequest(EnrollmentRequest request)
    {
        var name = NodeName.IsValid(request.Name) ? request.Name : "with an invalid name";
        if (MinimumVersion.ForRole(request.Role).GetRefusal(name, request.Version) is { } refusal)
        {
            return $"{refusal} (the token was not used)";
        }

        var now = time.GetUtcNow();
        var clientTime = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(request.ClockMs, 0, 4_000_000_000_000));
        if ((now - clientTime).Duration() > EnrollmentClient.MaxClockSkew)
        {
            return $"clock skew is too large: the client time is {clientTime.UtcDateTime:yyyy-MM-dd HH:mm} UTC "
                + $"and the seed time is {now.UtcDateTime:yyyy-MM-dd HH:mm} UTC; "
                + "correct the clock and retry (the token was not used)";
        }

        if (request.Role == PeerRoles.Agent && !HandshakeValidator.IsValidNodeId(request.NodeId))
        {
            return "invalid node ID; remove the node-id file from the agent data directory";
        }

        if (request.Role == PeerRoles.Agent && LocalNodeName.Length > 0
            && LocalNodeName.Equals(request.Name, StringComparison.OrdinalIgnoreCase))
        {
            return $"the name {request.Name} is already in use by the seed host; specify a different name with --name";
        }

        return IsValidSigningRequest(request.CertificateRequest.ToByteArray())
            ? null
            : "the certificate request is malformed or has an invalid signature (ECDSA P-256 is required)";
    }

    private static bool IsValidSigningRequest(byte[] certificateRequest)
    {
        try
        {
            _ = LinkCryptoProvider.Default.ReadSigningRequest(certificateRequest);
            return true;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    private async Task<EnrollmentResponse> RedeemAsync(
        EnrollmentRegistry snapshot, EnrollmentRequest request, byte[] hash, IPAddress remoteAddress)
    {
        var now = time.GetUtcNow();

        // Validate against a read-only snapshot first so that invalid tokens cannot cause a write or acquire the lock.
        var (_, preview) = snapshot.Redeem(hash, request.Name, now, GetNodeId(request));
        if (preview.ErrorMessage is not null)
        {
            return new EnrollmentResponse { Refusal = preview.ErrorMessage };
        }

        var token = preview.Token!;
        if (GetTokenRefusal(token.Id) is { } refusal)
        {
            return new EnrollmentResponse { Refusal = refusal, Transient = true };
        }

        if (!IsRoleAllowed(token.Role, request.Role))
        {
            return new EnrollmentResponse
            {
                Refusal = $"token {token.Id} is only valid for the {token.Role} role; "
                    + "use the join command printed by `clustermonitor join-token create`",
            };
        }

        var predecessor = FindPredecessor(snapshot, request);
        var nodeId = predecessor is not null && request.AcceptsNodeId ? predecessor.NodeId : GetNodeId(request);
        var rejection = RejoinPolicy.CheckPreviousCertificate(snapshot, token, request, now);
        if (rejection is null && token.Fleet is not null)
        {
            rejection = await CheckFleetJoinAsync(request, nodeId, predecessor).ConfigureAwait(false);
        }

        if (rejection is not null)
        {
            return rejection;
        }

        // Redeem the token and record the certificate in one write. This serializes concurrent requests for the same name and prevents a
        // crash from consuming a token use.
        CertificateEntry? issued = null;
        var response = await store.UpdateAsync(registry =>
        {
            var (updated, result) = registry.Redeem(hash, request.Name, now, GetNodeId(request));
            if (result.ErrorMessage is not null)
            {
                return (registry, new EnrollmentResponse { Refusal = result.ErrorMessage });
            }

            if (FindPredecessor(registry, request) != predecessor)
            {
                var refusal = $"another host named {request.Name} has just joined";
                return (registry, new EnrollmentResponse { Refusal = refusal, Transient = true });
            }

            if (predecessor is not null)
            {
                updated = updated.Retire([predecessor.NodeId]);
            }

            var claims = new CertificateClaims("", token.Fleet);
            using var certificate = authority.Issue(
                request.CertificateRequest.ToByteArray(), request.Name, token.Role, CertificateAuthority.LeafLifetime, nodeId, claims);
            issued = CreateEntry(certificate, token.Id);
            return (updated.AddCertificate(issued), new EnrollmentResponse
            {
                Certificate = ByteString.CopyFrom(certificate.RawData),
                Role = token.Role,
                Fleet = token.Fleet is not null,
                Replaced = predecessor is not null && !IsSameHost(predecessor, request),
            });
        }).ConfigureAwait(false);
        if (issued is not null)
        {
            log(
                $"Peer {request.Name} at {remoteAddress} joined as {token.Role} with token {token.Id}; "
                    + $"certificate {issued.Serial} is valid until {issued.Expires.UtcDateTime:u}");
        }

        if (response.Replaced)
        {
            auditor.RecordReplacement(predecessor!, token, remoteAddress);
        }

        return response;
    }

    private async Task<EnrollmentResponse?> CheckFleetJoinAsync(EnrollmentRequest request, string nodeId, CertificateEntry? predecessor)
    {
        var matches = await Task.WhenAll(nodes.FindAsync(predecessor?.NodeId ?? request.Name), nodes.FindAsync(nodeId))
            .ConfigureAwait(false);
        var registry = store.Read();
        var rejection = RejoinPolicy.CheckOwnership(registry, matches[0]) ?? RejoinPolicy.CheckOwnership(registry, matches[1]);
        if (rejection is not null || predecessor is not { Revoked: null })
        {
            return rejection;
        }

        var conflict = await rejections.CheckNameConflictAsync(request, predecessor, matches[0]).ConfigureAwait(false);
        return conflict ?? RejoinPolicy.CheckDisconnected(
            predecessor, matches[0], request.NodeId, time.GetElapsedTime(_startTimestamp), time.GetUtcNow());
    }

    private EnrollmentResponse? Throttle(IPAddress remoteAddress)
    {
        if (!_attemptLimiter.IsAllowed(remoteAddress))
        {
            return Reject("", remoteAddress, "too many failed attempts from this address; check the token and retry in one minute");
        }

        _attemptLimiter.RecordFailure(remoteAddress);
        return null;
    }

    private static bool IsSameHost(CertificateEntry predecessor, EnrollmentRequest request) =>
        predecessor.NodeId == request.NodeId && (predecessor.Serial == request.PreviousSerial || predecessor.Revoked is not null);

    private static CertificateEntry? FindPredecessor(EnrollmentRegistry registry, EnrollmentRequest request) =>
        request.Role == PeerRoles.Agent
            ? registry.FindPredecessor(registry.NodeNames.GetValueOrDefault(request.NodeId, request.Name))
            : null;

    private static bool IsRoleAllowed(string tokenRole, string requestedRole) =>
        tokenRole == requestedRole || (tokenRole is PeerRoles.Operator or PeerRoles.Admin && requestedRole == PeerRoles.Dashboard);

    private static string GetNodeId(EnrollmentRequest request) => request.Role == PeerRoles.Agent ? request.NodeId : "";

    private CertificateEntry CreateEntry(X509Certificate2 certificate, string source) =>
        CertificateEntry.Recover(PeerIdentity.FromCertificate(certificate, null)) with { Token = source, Issued = time.GetUtcNow() };

    private EnrollmentResponse Reject(string name, IPAddress remoteAddress, string reason)
    {
        auditor.RecordRejection(name, remoteAddress, reason);
        onRejected(name, $"join request from {remoteAddress}", reason);
        return new EnrollmentResponse { Refusal = reason };
    }
}
