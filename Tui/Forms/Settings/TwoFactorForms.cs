using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Selects the roles that require two-factor authentication.</summary>
internal sealed class TwoFactorPolicyForm : ConfigChangeForm
{
    public TwoFactorPolicyForm(string requiredRole)
    {
        var role = new FormField("Required for", requiredRole, "Also applies to all more privileged roles")
        {
            Options = TwoFactorPolicy.Choices,
        };
        Fields = [role];
        Actions =
        [
            new FormAction("Save", state => SendChange(
                state, TwoFactorPolicy.CreateRequest(role.Text), TwoFactorPolicy.Describe(role.Text), conflictText: null)),
        ];
        Message = new FormMessage("Affected users without a second factor are signed out, and set one up when they sign in again.");
    }

    public override string Title => "Require two-factor authentication";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }
}

/// <summary>Asks for confirmation before deleting the second factor of a user.</summary>
internal sealed class ResetTwoFactorForm : ConfigChangeForm
{
    public ResetTwoFactorForm(string name)
    {
        var request = new DeleteConfig { Kind = AccountEntry.SecondFactorsKind, Name = name };
        Message = new FormMessage($"Delete the second factor and recovery codes of {name}, and end their sessions? (y/n)");
        Actions =
        [
            new FormAction("Cancel", state => state.Form = null) { ShortcutKeys = "nN" },
            new FormAction("Reset", state => SendChange(state, request, $"Reset two-factor authentication for {name}", conflictText: null))
            {
                ShortcutKeys = "yY",
            },
        ];
    }

    public override string Title => "Reset two-factor authentication";

    public override IReadOnlyList<FormField> Fields => [];

    public override IReadOnlyList<FormAction> Actions { get; }
}
