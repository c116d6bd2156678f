/* The pages and mails until the node's owner replaces them. They need no script or file. */
#include "template.h"

#define HAS(value) (1u << VALUE_##value)
#define IN_PAGE    (HAS(HOST) | HAS(EMAIL) | HAS(NAME) | HAS(QUERY))
#define IN_MAIL    (HAS(HOST) | HAS(EMAIL) | HAS(MINUTES))

/* clang-format off */
#define FORM(page) "<form method='post' action='/auth/pages/" page "{{query}}'>\n"
#define BUTTON(text) "<button>" text "</button>\n</form>\n"
#define LINK(page, text) "<p><a href='/auth/pages/" page "{{query}}'>" text "</a></p>\n"
#define EMAIL \
	"<label>Email address <input name='email' type='email' value='{{email}}'\n" \
	"  autocomplete='email' required autofocus></label>\n"
/* A password manager saves the address with the password. */
#define CONFIRM_FORM \
	FORM("confirm") \
	"<input name='token' type='hidden' value='{{token}}'>\n" \
	"<label>Email address <input value='{{email}}' autocomplete='username' readonly></label>\n"
#define NEW_PASSWORD \
	"<label>Password, at least 8 characters <input name='password' type='password'\n" \
	"  minlength='8' autocomplete='new-password' required></label>\n"
#define PASSWORD \
	"<label>Password <input name='password' type='password'\n" \
	"  autocomplete='current-password' required></label>\n"
#define CODE_FIELD(label, more) \
	"<label>" label " <input name='code'\n" \
	"  autocomplete='one-time-code' autocapitalize='none'" more "></label>\n"
#define CODE CODE_FIELD("Code of your authenticator app, or a recovery code", " required")
#define STEP(step, text) "<p><button name='step' value='" step "'>" text "</button></p>\n"
#define NOTICE_END "\nIf you did not ask for this, tell the site's owner at once.\n"
#define MAIL_END \
	"\n{{link}}\n\n" \
	"The link works once, within {{minutes}} minutes. Do not pass it on.\n" \
	"If you did not ask for it, ignore this message. Nothing has changed.\n"

const struct template_info templates[TEMPLATES] = {
	[TEMPLATE_LAYOUT] = {
		.name = "layout.html",
		.optional = HAS(HOST) | HAS(TITLE),
		.required = HAS(CONTENT) | HAS(ERROR),
		.text = "<!doctype html>\n"
			"<html lang='en'>\n"
			"<meta name='viewport' content='width=device-width, initial-scale=1'>\n"
			"<meta name='robots' content='noindex'>\n"
			"<title>{{title}} - {{host}}</title>\n"
			"<style>\n"
			":root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif }\n"
			"main { max-width: 22rem; margin: 8vh auto; padding: 0 1rem }\n"
			"h1 { font-size: 1.5rem }\n"
			"p { margin: .5rem 0; overflow-wrap: anywhere }\n"
			"label, form { display: block; margin: 1rem 0 }\n"
			"input, button { box-sizing: border-box; width: 100%; padding: .5rem;\n"
			"  font: inherit; border: 1px solid #888; border-radius: 6px }\n"
			"input[readonly] { background: #8882 }\n"
			"button { background: #1d4ed8; color: #fff; border: 0; cursor: pointer }\n"
			".error { padding: .5rem .75rem; background: #e333; border-radius: 6px }\n"
			".error::first-letter { text-transform: uppercase }\n"
			".error:empty { display: none }\n"
			"</style>\n"
			"<main>\n"
			"<a href='/'>{{host}}</a>\n"
			"<h1>{{title}}</h1>\n"
			"<p class='error' role='alert'>{{error}}</p>\n"
			"{{content}}</main>\n"
			"</html>\n",
	},
	[TEMPLATE_SIGNUP] = {
		.name = "signup.html",
		.optional = IN_PAGE,
		.text = "Sign up\n"
			"<p>We send you a link. Then you choose a password.</p>\n"
			FORM("signup") EMAIL BUTTON("Send the link")
			LINK("login", "I have an account"),
	},
	[TEMPLATE_LOGIN] = {
		.name = "login.html",
		.optional = IN_PAGE,
		.text = "Log in\n"
			FORM("login")
			"<label>Email address or user name <input name='email' value='{{email}}'\n"
			"  autocomplete='username' autocapitalize='none' required autofocus></label>\n"
			PASSWORD BUTTON("Log in")
			LINK("reset", "I forgot my password")
			LINK("link", "Log in with a link")
			LINK("signup", "Sign up"),
	},
	[TEMPLATE_RESET] = {
		.name = "reset.html",
		.optional = IN_PAGE,
		.text = "Reset your password\n"
			FORM("reset") EMAIL BUTTON("Send a link")
			LINK("login", "Log in"),
	},
	[TEMPLATE_LINK] = {
		.name = "link.html",
		.optional = IN_PAGE,
		.text = "Log in with a link\n"
			FORM("link") EMAIL BUTTON("Send the link")
			LINK("login", "Log in with a password"),
	},
	[TEMPLATE_SENT] = {
		.name = "sent.html",
		.optional = IN_PAGE,
		.text = "Check your email\n"
			"<p>We have sent a link to <b>{{email}}</b>.</p>\n"
			"<p>If it does not arrive, look in your spam folder.</p>\n",
	},
	[TEMPLATE_CONFIRM_SIGNUP] = {
		.name = "confirm-signup.html",
		.optional = IN_PAGE,
		.required = HAS(TOKEN),
		.text = "Create your account\n"
			"<p>This address has no account yet.</p>\n"
			CONFIRM_FORM
			"<label>Your name, if you like <input name='name' value='{{name}}'\n"
			"  autocomplete='name' autofocus></label>\n"
			NEW_PASSWORD BUTTON("Create the account"),
	},
	[TEMPLATE_CONFIRM_RESET] = {
		.name = "confirm-reset.html",
		.optional = IN_PAGE,
		.required = HAS(TOKEN),
		.text = "Choose a new password\n"
			"<p>You have an account. A new password logs your other devices out.</p>\n"
			CONFIRM_FORM NEW_PASSWORD BUTTON("Set the password")
			LINK("login", "Keep my password, and log in"),
	},
	[TEMPLATE_CONFIRM_LOGIN] = {
		.name = "confirm-login.html",
		.optional = IN_PAGE,
		.required = HAS(TOKEN),
		.text = "Log in\n" CONFIRM_FORM BUTTON("Log in"),
	},
	[TEMPLATE_ERROR] = {
		.name = "error.html",
		.optional = IN_PAGE,
		.text = "That did not work\n"
			LINK("login", "Log in")
			LINK("link", "Get a new link")
			LINK("reset", "I forgot my password"),
	},
	[TEMPLATE_SIGNUP_MAIL] = {
		.name = "signup.txt",
		.optional = IN_MAIL,
		.required = HAS(LINK),
		.text = "Sign up at {{host}}\n\n"
			"Open this link to create your account:\n" MAIL_END,
	},
	[TEMPLATE_RESET_MAIL] = {
		.name = "reset.txt",
		.optional = IN_MAIL,
		.required = HAS(LINK),
		.text = "Reset your password at {{host}}\n\n"
			"Open this link to choose a new password:\n" MAIL_END,
	},
	[TEMPLATE_LINK_MAIL] = {
		.name = "link.txt",
		.optional = IN_MAIL,
		.required = HAS(LINK),
		.text = "Log in at {{host}}\n\n"
			"Open this link to log in:\n" MAIL_END,
	},
	[TEMPLATE_LOGIN_CODE] = {
		.name = "login-code.html",
		.optional = IN_PAGE,
		.text = "Log in\n"
			FORM("login")
			"<label>Email address or user name <input name='email' value='{{email}}'\n"
			"  autocomplete='username' readonly></label>\n"
			PASSWORD CODE BUTTON("Log in"),
	},
	[TEMPLATE_CONFIRM_RESET_CODE] = {
		.name = "confirm-reset-code.html",
		.optional = IN_PAGE,
		.required = HAS(TOKEN),
		.text = "Choose a new password\n"
			"<p>A new password logs your other devices out.</p>\n"
			CONFIRM_FORM NEW_PASSWORD CODE BUTTON("Set the password"),
	},
	[TEMPLATE_CONFIRM_LOGIN_CODE] = {
		.name = "confirm-login-code.html",
		.optional = IN_PAGE,
		.required = HAS(TOKEN),
		.text = "Log in\n" CONFIRM_FORM CODE BUTTON("Log in"),
	},
	[TEMPLATE_EMAIL] = {
		.name = "email.html",
		.optional = IN_PAGE,
		.text = "Change your email address\n"
			"<p>We send a link to the new address.</p>\n"
			FORM("email") EMAIL PASSWORD
			CODE_FIELD("Code of your authenticator app, if you have one", "")
			BUTTON("Send the link"),
	},
	[TEMPLATE_CONFIRM_EMAIL] = {
		.name = "confirm-email.html",
		.optional = IN_PAGE,
		.required = HAS(TOKEN),
		.text = "Confirm your new address\n"
			CONFIRM_FORM PASSWORD BUTTON("Use this address"),
	},
	[TEMPLATE_FACTOR_ADD] = {
		.name = "factor-add.html",
		.optional = IN_PAGE,
		.text = "Add a second factor\n"
			"<p>Each login then needs a code from an authenticator app.</p>\n"
			FORM("factor") PASSWORD STEP("begin", "Continue") "</form>\n",
	},
	[TEMPLATE_FACTOR_KEY] = {
		.name = "factor-key.html",
		.optional = IN_PAGE | HAS(LINK),
		.required = HAS(KEY),
		.text = "Set up your app\n"
			"<p>Enter this key in your app, or <a href='{{link}}'>open the app</a>.</p>\n"
			"<p><code>{{key}}</code></p>\n"
			FORM("factor") CODE_FIELD("The code that it shows", " required")
			STEP("confirm", "Turn it on") "</form>\n",
	},
	[TEMPLATE_FACTOR_CODES] = {
		.name = "factor-codes.html",
		.optional = IN_PAGE | HAS(NEXT),
		.required = HAS(CODES),
		.text = "Save your recovery codes\n"
			"<p>Each works once, in place of your app. You see them only now.</p>\n"
			"<pre>{{codes}}</pre>\n"
			"<p><a href='{{next}}'>I have saved them</a></p>\n",
	},
	[TEMPLATE_FACTOR] = {
		.name = "factor.html",
		.optional = IN_PAGE | HAS(CODES),
		.text = "Your second factor\n"
			"<p>Unused recovery codes: {{codes}}</p>\n"
			FORM("factor") PASSWORD CODE
			STEP("recovery", "Get new recovery codes")
			STEP("remove", "Remove the second factor") "</form>\n",
	},
	[TEMPLATE_EMAIL_MAIL] = {
		.name = "email.txt",
		.optional = IN_MAIL,
		.required = HAS(LINK),
		.text = "Confirm your new address at {{host}}\n\n"
			"Open this link to use this address for your account:\n" MAIL_END,
	},
	[TEMPLATE_EMAIL_NOTICE] = {
		.name = "email-changed.txt",
		.optional = HAS(HOST) | HAS(EMAIL),
		.text = "Your address at {{host}} has changed\n\n"
			"Your account now has the address {{email}}.\n" NOTICE_END,
	},
	[TEMPLATE_FACTOR_ADDED_NOTICE] = {
		.name = "factor-added.txt",
		.optional = HAS(HOST) | HAS(EMAIL),
		.text = "A second factor was added at {{host}}\n\n"
			"Each login now needs a code from an authenticator app.\n" NOTICE_END,
	},
	[TEMPLATE_FACTOR_REMOVED_NOTICE] = {
		.name = "factor-removed.txt",
		.optional = HAS(HOST) | HAS(EMAIL),
		.text = "Your second factor at {{host}} was removed\n\n"
			"A login no longer needs a code.\n" NOTICE_END,
	},
};
/* clang-format on */
