using System.CommandLine;
using System.Text.Json.Nodes;
using ClusterMonitor.Tui.Commands.Entries;
using static ClusterMonitor.Hosting.Output.OutputColumn;
using static ClusterMonitor.Tui.Commands.Access.AccessCommands;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Implements <c>user</c> and <c>token</c>.</summary>
internal static class AccountCommands
{
    private const string UsersKind = "users";
    private const string TokensKind = AccountEntry.TokensKind;

    public static void AddTo(ProgramCommand root, AccessClient client)
    {
        var user = root.GetOrAddGroup("user");
        ConfigureInvite(user.AddCommand("invite", "Print a single-use link that adds a user or resets a forgotten password"));
        AddList(
            user,
            "List users",
            "no users",
            run => ReadAsync(run, client, UsersKind),
            [Value("NAME"), Value("ROLE"), Value("SIGN-IN", 2), Value("2FA", 2), Value("EXPIRES", 3), Text("SCOPE", 1)],
            u =>
            [
                u.Name, AccountEntry.FormatRole(u), u.SignIn!, AccountEntry.FormatTwoFactor(u), FormatTime(u.Expires),
                AccountEntry.FormatScope(u.Scope),
            ]);
        ConfigureEdit(user.AddCommand("edit", "Change the role, scope or expiration date of a user"));
        ConfigureRemove(user.AddCommand("remove", "Remove a user or guest, and end their sessions"), client);
        ConfigureRequireTwoFactor(
            user.AddCommand("require-2fa", "Require two-factor authentication for a role, or show the requirement"), client);
        AddWithArgument(
            user.AddCommand("reset-2fa", "Delete a user's second factor and recovery codes, and end their sessions"),
            "NAME",
            "User name",
            (run, name) => ResetTwoFactorAsync(run, client, name));

        var token = root.GetOrAddGroup("token");
        ConfigureCreateToken(token.AddCommand("create", "Create a bearer token for the HTTP API"));
        AddList(
            token,
            "List API tokens",
            "no API tokens",
            run => ReadAsync(run, client, TokensKind),
            [Value("NAME"), Value("ROLE"), Text("PURPOSE", 3), Value("EXPIRES", 2), Text("SCOPE", 1)],
            t => [t.Name, AccountEntry.FormatRole(t), t.Purpose ?? "-", FormatTime(t.Expires), AccountEntry.FormatScope(t.Scope)]);
        AddWithArgument(
            token.AddCommand("revoke", "Revoke an API token immediately"),
            "NAME",
            "Name, as shown by `clustermonitor token list`",
            (run, name) => DeleteAsync(run, client, TokensKind, name, $"Revoked token {name}"));
    }

    private static void ConfigureInvite(ProgramCommand command)
    {
        var options = new CredentialOptions(
            command,
            "viewer, operator or admin [default: viewer, or the role of an existing user]",
            "Lifetime of the link and the user's access, for example 12h. For an existing user, creates a guest link");
        command.SetHandler(async run =>
        {
            var invitation = options.CreateInvitation(run);
            await using var seed = SeedLink.Open(run);
            var link = await seed.AskAsync<SignInLink>(invitation, RequestTimeout).ConfigureAwait(false);
            await UnmatchedNameReporter.ReportAsync(run, seed, invitation).ConfigureAwait(false);
            await run.PrintAsync(link.Url).ConfigureAwait(false);
            var effect = AccountEntry.DescribeEffect(link);
            run.Context.WriteRemark($"This link {effect}. It works once and expires at {FormatTime(Json.ToTimestamp(link.ExpiresMs))}.");
            if (link.UserExpiresMs > 0)
            {
                run.Context.WriteRemark($"Access for {link.Name} expires at {FormatTime(Json.ToTimestamp(link.UserExpiresMs))}.");
            }

            if (!link.IsExistingUser && options.GetRole(run) is null)
            {
                var edit = $"clustermonitor user edit {ShellQuoting.QuoteIfNeeded(link.Name)} --role operator";
                run.Context.WriteRemark($"A viewer has read-only access. To change the role, run `{edit}`.");
            }

            return ExitCodes.Success;
        });
    }

    private static void ConfigureEdit(ProgramCommand command)
    {
        var options = new CredentialOptions(command, "viewer, operator or admin", "End the user's access after this time, for example 30d");
        var unset = new Option<string[]>("--unset") { HelpName = "KEY", Description = "Remove a limit: nodes, checks or expires" }
            .WithChoices("nodes", "checks", "expires");
        command.Add(unset);
        command.SetHandler(async run =>
        {
            var name = options.GetName(run);
            var changes = CreateBody(run, options);
            var removedKeys = run.Arguments.GetValue(unset) ?? [];
            if (changes.Count + removedKeys.Length == 0)
            {
                throw new UsageError("specify --role, --for, --nodes, --checks or --unset");
            }

            var entry = await AskAsync<ConfigItem>(run, new GetConfig { Kind = UsersKind, Name = name }).ConfigureAwait(false);
            var body = JsonNode.Parse(entry.Body)!.AsObject();
            foreach (var key in removedKeys)
            {
                body.Remove(key);
            }

            foreach (var (key, value) in changes)
            {
                body[key] = value!.DeepClone();
            }

            await PutAsync(run, UsersKind, name, body, new ConfigPrecondition { IfMatch = { entry.Revision } }).ConfigureAwait(false);
            return await run.PrintAsync($"Updated user {name} (role {body["role"]})").ConfigureAwait(false);
        });
    }

    private static void ConfigureRemove(ProgramCommand command, AccessClient client)
    {
        var revoke = new Option<bool>("--revoke-tokens") { Description = "Also revoke the API tokens that the user created" };
        var keep = new Option<bool>("--keep-tokens") { Description = "Keep those tokens without asking, as when input is not a terminal" };
        command.Add(revoke, keep);
        AddWithArgument(command, "NAME", "User name", async (run, name) =>
        {
            if (run.Arguments.GetValue(revoke) && run.Arguments.GetValue(keep))
            {
                throw new UsageError("--revoke-tokens and --keep-tokens are mutually exclusive");
            }

            var asks = !run.Arguments.GetValue(revoke) && !run.Arguments.GetValue(keep) && run.Context.Terminals.IsInputTerminal;
            if (asks || run.Arguments.GetValue(revoke))
            {
                await RevokeTokensAsync(run, client, name, asks).ConfigureAwait(false);
            }

            return await DeleteAsync(run, client, UsersKind, name, $"Removed user {name}").ConfigureAwait(false);
        });
    }

    private static async Task RevokeTokensAsync(CommandInvocation run, AccessClient client, string userName, bool asks)
    {
        // Nothing is revoked if the user cannot be removed.
        var removal = new DeleteConfig { Kind = UsersKind, Name = userName, DryRun = true };
        await client.AskAsync<ConfigResult>(run, removal).ConfigureAwait(false);
        var tokens = await client.AskAsync<ConfigList>(run, new ListConfig { Kind = TokensKind }).ConfigureAwait(false);
        var names = AccountEntry.FindTokensCreatedBy(tokens, userName);
        if (asks && names.Count > 0)
        {
            var question = $"Also revoke the API tokens that {userName} created ({string.Join(", ", names)})?";
            run.Context.Error.Write(ControlCharEscaper.Escape($"{question} [y/N] "));
            if (run.Context.ReadLine(false)?.Trim().ToLowerInvariant() is not ("y" or "yes"))
            {
                return;
            }
        }

        foreach (var name in names)
        {
            await DeleteAsync(run, client, TokensKind, name, $"Revoked token {name}").ConfigureAwait(false);
        }
    }

    private static void ConfigureRequireTwoFactor(ProgramCommand command, AccessClient client)
    {
        var argument = new Argument<string?>("ROLE")
        {
            Description = "admin, operator (and admin), viewer (all users) or none",
            Arity = ArgumentArity.ZeroOrOne,
        };
        argument.CompletionSources.Add(TwoFactorPolicy.Choices);
        command.Add(argument);
        command.SetHandler(async run =>
        {
            if (run.Arguments.GetValue(argument) is not { } role)
            {
                var settings = await AskAsync<ConfigList>(run, new ListConfig { Kind = TwoFactorPolicy.Kind }).ConfigureAwait(false);
                return await run.PrintAsync(TwoFactorPolicy.Describe(TwoFactorPolicy.Read(settings))).ConfigureAwait(false);
            }

            if (!TwoFactorPolicy.Choices.Contains(role))
            {
                throw new UsageError($"ROLE must be admin, operator, viewer or none, got \"{ControlCharEscaper.Escape(role)}\"");
            }

            var request = TwoFactorPolicy.CreateRequest(role);
            request.User = GetUserName(run);
            await ChangeAsync(run, request).ConfigureAwait(false);
            await run.PrintAsync(TwoFactorPolicy.Describe(role)).ConfigureAwait(false);
            foreach (var user in await ReadAsync(run, client, UsersKind).ConfigureAwait(false))
            {
                if (user.TwoFactor is false && TwoFactorPolicy.Applies(role, user.Role))
                {
                    var method = user.SignIn == "password" ? "sign in again" : "open a sign-in link";
                    run.Context.WriteRemark($"{user.Name} must {method} and set up a second factor.");
                }
            }

            return ExitCodes.Success;
        });
    }

    private static async Task<int> ResetTwoFactorAsync(CommandInvocation run, AccessClient client, string name)
    {
        const string Kind = AccountEntry.SecondFactorsKind;
        var factors = await client.AskAsync<ConfigList>(run, new ListConfig { Kind = Kind }).ConfigureAwait(false);
        var factor = factors.Items.FirstOrDefault(item => item.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            ?? throw new UserError(
                $"no user named \"{ControlCharEscaper.Escape(name)}\" has a second factor; see `clustermonitor user list`");
        return await DeleteAsync(run, client, Kind, factor.Name, $"Reset two-factor authentication for {factor.Name}")
            .ConfigureAwait(false);
    }

    private static void ConfigureCreateToken(ProgramCommand command)
    {
        var options = new ApiTokenOptions(command);
        command.SetHandler(async run =>
        {
            var body = CreateBody(run, options);
            if (options.GetPurpose(run) is { } value)
            {
                body["purpose"] = value;
            }

            var result = await PutAsync(run, TokensKind, options.GetName(run), body, new ConfigPrecondition { IfNoneMatch = { "*" } })
                .ConfigureAwait(false);
            await run.PrintAsync(result.GeneratedSecret).ConfigureAwait(false);
            var token = AccountEntry.Read(result.Item, isToken: true);
            run.Context.WriteRemark(
                $"The token has the {token.Role} role and expires at {FormatTime(token.Expires)}. It cannot be shown again.");
            return ExitCodes.Success;
        });
    }

    private static JsonObject CreateBody(CommandInvocation run, CredentialOptions options)
    {
        var body = new JsonObject();
        if (options.GetRole(run) is { } role)
        {
            body["role"] = role;
        }

        if (options.GetLifetime(run) is { } lifetime)
        {
            body["expires"] = (run.Context.Time.GetUtcNow() + lifetime).ToString("O", CultureInfo.InvariantCulture);
        }

        foreach (var (key, terms) in new[] { ("nodes", options.GetNodes(run)), ("checks", options.GetChecks(run)) })
        {
            if (terms.Length > 0)
            {
                body[key] = new JsonArray([.. terms.Select(term => (JsonNode?)term)]);
            }
        }

        return body;
    }

    private static Task<ConfigResult> PutAsync(CommandInvocation run, string kind, string name, JsonObject body, ConfigPrecondition when) =>
        ChangeAsync(
            run, new PutConfig { Kind = kind, Name = name, Body = body.ToJsonString(), Precondition = when, User = GetUserName(run) });

    private static async Task<int> DeleteAsync(CommandInvocation run, AccessClient client, string kind, string name, string message)
    {
        var request = new DeleteConfig { Kind = kind, Name = name, User = GetUserName(run) };
        EntrySession.PrintWarnings(run, await client.AskAsync<ConfigResult>(run, request).ConfigureAwait(false));
        return run.Report(message);
    }

    private static async Task<IEnumerable<AccountDto>> ReadAsync(CommandInvocation run, AccessClient client, string kind) =>
        (await client.AskAsync<ConfigList>(run, new ListConfig { Kind = kind }).ConfigureAwait(false)).Items
        .Select(item => AccountEntry.Read(item, isToken: kind == TokensKind));
}
