using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>
/// Implements the account operations of the account page and the API. Methods throw <see cref="BadHttpRequestException"/> if a request is
/// rejected.
/// </summary>
internal sealed class AccountService(
    AccountStore accounts, SessionManager sessions, SignInThrottle throttle, AuditLog audit, TimeProvider time)
{
    /// <summary>Returns the caller's sessions, or all sessions if the caller is an admin, oldest first.</summary>
    public IEnumerable<Session> GetSessions(Credential credential) =>
        credential.Caller.Has(Permission.Administer) ? accounts.Current.GetSessions(time.GetUtcNow())
        : credential.User is { } user ? accounts.Current.GetSessions(user, time.GetUtcNow())
        : [];

    public async Task EndSessionAsync(Credential credential, string id)
    {
        var session = GetSessions(credential).FirstOrDefault(s => s.Id == id)
            ?? throw new BadHttpRequestException("The session does not exist or has already ended.", StatusCodes.Status404NotFound);
        await sessions.EndAsync(session.Hash, credential.Caller.Name).ConfigureAwait(false);
        audit.Append(credential.Caller, new AuditEvent("session.end", session.UserName, $"session {id}") { IsAdminOnly = true });
    }

    public async Task ChangePasswordAsync(Credential credential, IPAddress address, string currentPassword, string newPassword)
    {
        if (credential.User is not { PasswordHash: not null } user)
        {
            throw new BadHttpRequestException("To change your password, you must be signed in as a user who has a password.");
        }

        if (Passwords.Validate(newPassword) is { } error)
        {
            throw new BadHttpRequestException($"The new password {error}.");
        }

        var auditEvent = new AuditEvent("password.change", user.Name, $"from {address}") { IsAdminOnly = true };
        await VerifyPasswordAsync(credential, address, currentPassword, auditEvent).ConfigureAwait(false);
        if (!Write(() => sessions.ChangePassword(credential, newPassword)))
        {
            throw new BadHttpRequestException(
                "The password has changed or the session has ended. Sign in again.", StatusCodes.Status409Conflict);
        }

        audit.Append(credential.Caller, auditEvent);
    }

    /// <returns>Null if the user has no second factor.</returns>
    public int? CountRecoveryCodes(User user) =>
        accounts.Current.FindSecondFactor(user)?.CountUnusedRecoveryCodes(accounts.Current.CodeAttempts.Values);

    public bool RequiresSecondFactor(User user) => accounts.Current.RequiresSecondFactor(user.Rights.Role);

    /// <returns>The recovery codes.</returns>
    public Task<ImmutableArray<string>> AddSecondFactorAsync(
        Credential credential, IPAddress address, string password, string key, string code) =>
        ChangeSecondFactorAsync(
            credential, address, password, "second-factor.create", () => sessions.AddSecondFactor(credential, key, code));

    public Task RemoveSecondFactorAsync(Credential credential, IPAddress address, string password, string code) =>
        ChangeSecondFactorAsync(credential, address, password, "second-factor.delete", () => sessions.RemoveSecondFactor(credential, code));

    public CreatedInvitation Invite(Caller caller, InvitationOptions options) =>
        CreateInvitation(caller, () => accounts.Invite(options, caller.Name));

    public CreatedInvitation CreateResetLink(Caller caller, string userName) =>
        CreateInvitation(caller, () => accounts.CreateResetLink(userName, caller.Name));

    private async Task<ImmutableArray<string>> ChangeSecondFactorAsync(
        Credential credential, IPAddress address, string password, string action, Func<CodeVerification> change)
    {
        var auditEvent = new AuditEvent(action, credential.Caller.Name, $"from {address}") { IsAdminOnly = true };
        await VerifyPasswordAsync(credential, address, password, auditEvent).ConfigureAwait(false);
        var verification = Write(change);
        if (!verification.IsAccepted)
        {
            audit.Append(credential.Caller, TwoFactorPages.ToDenial(auditEvent, verification));
            throw TwoFactorPages.CreateError(verification);
        }

        var isRecovery = verification.Result == CodeResult.RecoveryCodeAccepted;
        audit.Append(credential.Caller, isRecovery ? auditEvent with { Detail = $"recovery code from {address}" } : auditEvent);
        return verification.RecoveryCodes;
    }

    private async Task VerifyPasswordAsync(Credential credential, IPAddress address, string password, AuditEvent auditEvent)
    {
        var hash = credential.User?.PasswordHash;
        switch (await throttle.RunAsync(credential.Caller.Name, address, () => Passwords.Verify(hash, password)).ConfigureAwait(false))
        {
            case SignInAttemptResult.Throttled:
                throw new BadHttpRequestException("Too many attempts. Try again in a few seconds.", StatusCodes.Status429TooManyRequests);
            case SignInAttemptResult.Failed:
                audit.Append(credential.Caller, auditEvent with { Outcome = AuditOutcome.Denied, Error = "incorrect password" });
                throw new BadHttpRequestException("The current password is incorrect.", StatusCodes.Status403Forbidden);
        }
    }

    private CreatedInvitation CreateInvitation(Caller caller, Func<CreatedInvitation> create)
    {
        var invitation = Write(create);
        audit.Append(caller, new AuditEvent("invitation.create", invitation.Name, invitation.Describe()) { IsAdminOnly = true });
        return invitation;
    }

    private static T Write<T>(Func<T> write)
    {
        try
        {
            return write();
        }
        catch (ConfigError e)
        {
            throw new BadHttpRequestException(e.Message, StatusCodes.Status409Conflict, e);
        }
        catch (DatabaseUnavailableError e)
        {
            throw new BadHttpRequestException("The database is unavailable. Try again later.", StatusCodes.Status503ServiceUnavailable, e);
        }
    }
}
